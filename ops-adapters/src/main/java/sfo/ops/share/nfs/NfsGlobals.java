package sfo.ops.share.nfs;

import sfo.ops.api.HostException;
import sfo.protocol.plan.Resource.NfsServer;

/** The server-wide blocks of a group's ganesha.conf. */
final class NfsGlobals {
    /**
     * How long a client may be silent before its NFSv4 state can be given to others, in seconds. Clients renew after two
     * thirds of it, so this is the longest break of the wire that they ride out without losing a lock.
     */
    static final int LEASE = 8;

    /**
     * How long after a start only reclaims are taken, in seconds: the lease, so that a client that is idle finds out at
     * its next renewal (at most 2/3 of the lease later), and two more to reconnect. Not shorter: an idle client would
     * come too late and lose its locks to another one. It ends early once all clients that the recovery folder knows have
     * reclaimed, at once if it knows none.
     *
     * <p>It delays opens and creates by NFSv4 clients, and nothing else: reads and writes on NFSv3 handles go on. It ends early
     * only while NFSv3 locks are off, because their clients never report that they have reclaimed everything. That is why
     * {@link NfsLocks} is an option.
     */
    static final int GRACE = LEASE + 2;

    /** With NFSv3 locks, the NFSv4 block is in this file, because each start decides whether it needs a grace period. */
    static final String V4_FILE = "nfsv4.conf";

    private static final String LOCKS = "    Enable_NLM = true;\n";

    /** What {@code nfs-server.sh} puts in front of the line that enables UDP, for NFS-Ganesha 5 and later. */
    private static final String START_OPTIONS = "    Allow_Set_Io_Flusher_Fail = true; Enable_UDP = false; #";

    private NfsGlobals() {}

    /** The file as it was rendered. Options that depend on the host are no reason to restart a server. */
    static String withoutStartOptions(String file) {
        return file.replace(START_OPTIONS, "");
    }

    static boolean enablesLocks(String config) {
        return config.contains(LOCKS);
    }

    static String render(NfsServer server) throws HostException {
        StringBuilder out = new StringBuilder();
        out.append("# Made by simple-failover for group ").append(server.group());
        out.append("; changes are lost. See: sfo share\n");
        out.append("NFS_CORE_PARAM {\n    Protocols = 3, 4;\n    NFS_Port = 2049;\n    MNT_Port = 20048;\n");
        out.append("    mount_path_pseudo = true;\n    fsid_device = false;\n");
        boolean locks = NfsLocks.enabled(server.shares());
        if (locks) {
            // Some clients lock over UDP. The exports still accept only TCP.
            out.append(LOCKS + "    NLM_Port = 32803;\n    Enable_RQUOTA = false;\n    Enable_UDP = true;\n}\n");
        } else {
            out.append("    Enable_NLM = false;\n    Enable_RQUOTA = false;\n    Enable_UDP = Mount;\n}\n");
        }
        out.append(locks ? "%include \"" + V4_FILE + "\"\n" : v4(server, false));
        out.append("LOG {\n    Default_Log_Level = EVENT;\n}\n");
        return out.toString();
    }

    static String v4(NfsServer server, boolean graceless) {
        StringBuilder out = new StringBuilder("NFSv4 {\n    Minor_Versions = 0, 1, 2;\n");
        out.append("    Graceless = ").append(graceless).append(";\n");
        out.append("    Lease_Lifetime = ").append(LEASE).append(";\n");
        out.append("    Grace_Period = ").append(GRACE).append(";\n");
        out.append("    Only_Numeric_Owners = true;\n");
        out.append("    Server_Scope = \"").append(server.group()).append("\";\n");
        out.append("    Server_Owner = \"").append(server.group()).append("\";\n");
        out.append("    RecoveryBackend = fs;\n");
        out.append("    RecoveryRoot = \"").append(server.state()).append("\";\n}\n");
        return out.toString();
    }
}
