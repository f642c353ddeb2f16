package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;

/**
 * The settings of a group's servers.
 *
 * @param relaxed whether the servers may acknowledge a change before it is on disk; data writes are not affected
 * @param nfsLease how long an NFSv4 client can be silent without losing its locks, in seconds
 * @param nfs3Locks whether NFSv3 clients can lock files. It is turned on when a group is created
 * @param clientDurability whether the servers store a change at once only if the client asks for that
 * @param unmodified whether Samba, NFS-Ganesha and tgt run without the preloaded libraries
 * @param names the name under which the SMB server is announced, and its aliases; empty if it is not announced
 */
public record ServerSettings(
        boolean relaxed,
        int nfsLease,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean nfs3Locks,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean clientDurability,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean unmodified,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> names) {
    /** The plugin with the daemons that announce {@link #names}. A group is served without it. */
    public static final String DISCOVERY_PLUGIN = "Discovery";

    /** The minimum NFS lease of the kernel's server, in seconds. */
    public static final int SHORTEST_LEASE = 10;

    /** The maximum NFS lease of NFS-Ganesha, in seconds. */
    public static final int LONGEST_LEASE = 180;

    /**
     * The defaults, with an NFS lease of 90 s. A Linux client renews its lease when two thirds of it have passed. The
     * remaining third must cover a network outage of 25 s plus the next TCP retransmission.
     */
    public static final ServerSettings DEFAULT = new ServerSettings(false, 90, false, false, false, List.of());

    public ServerSettings {
        names = List.copyOf(names);
        if (nfsLease < SHORTEST_LEASE || nfsLease > LONGEST_LEASE) {
            throw new Invalid("NFS lease", nfsLease, SHORTEST_LEASE + " to " + LONGEST_LEASE + " seconds");
        }
    }

    public ServerSettings withNames(List<String> changed) {
        return new ServerSettings(relaxed, nfsLease, nfs3Locks, clientDurability, unmodified, changed);
    }

    public ServerSettings withUnmodified(boolean changed) {
        return new ServerSettings(relaxed, nfsLease, nfs3Locks, clientDurability, changed, names);
    }

    public Durability durability() {
        if (relaxed) {
            return Durability.RELAXED;
        }
        return clientDurability ? Durability.CLIENT : Durability.STRICT;
    }

    public ServerSettings withDurability(Durability changed) {
        return new ServerSettings(
                changed == Durability.RELAXED, nfsLease, nfs3Locks, changed == Durability.CLIENT, unmodified, names);
    }

    public ServerSettings withNfs3Locks(boolean changed) {
        return new ServerSettings(relaxed, nfsLease, changed, clientDurability, unmodified, names);
    }

    public ServerSettings withRelaxed(boolean changed) {
        return withDurability(changed ? Durability.RELAXED : Durability.STRICT);
    }

    public ServerSettings withNfsLease(int seconds) {
        return new ServerSettings(relaxed, seconds, nfs3Locks, clientDurability, unmodified, names);
    }
}
