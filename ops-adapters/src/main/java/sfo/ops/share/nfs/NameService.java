package sfo.ops.share.nfs;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Resolves host names and netgroups as the appliance itself does, outside the group's network namespace. */
public interface NameService {
    /** @param name the result of a reverse lookup; the address itself if no lookup was requested or no name exists */
    record Host(String address, String name) {}

    /**
     * Looks up the clients in parallel.
     *
     * @param clients host names and {@code @netgroups}
     * @param reverse whether to look up the name of each address too
     * @param previous earlier results, which are used if the lookup of a netgroup member gets no answer
     * @return the hosts of each client and of each netgroup member. A name that does not exist has an empty list. A
     *     name whose lookup got no answer in time has no entry.
     */
    Map<String, List<Host>> lookUp(
            Set<String> clients, boolean reverse, Map<String, List<Host>> previous, Duration limit);
}
