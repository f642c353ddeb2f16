package sfo.ops.share.nfs;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Resolves host names and netgroups as the appliance itself does, outside the group's network namespace. */
public interface NameService {
    /** @param name the address's own name, if it was asked for and exists; otherwise the address again */
    record Host(String address, String name) {}

    /**
     * Looks up the clients in parallel.
     *
     * @param clients host names and {@code @netgroups}
     * @param reverse whether to look up the name of each address too
     * @param previous earlier results, for the members of a netgroup that get no answer
     * @return the hosts of the clients and of each member of a netgroup. A name that does not exist has no hosts, and
     *     one that got no answer within the limit has no entry.
     */
    Map<String, List<Host>> lookUp(
            Set<String> clients, boolean reverse, Map<String, List<Host>> previous, Duration limit);
}
