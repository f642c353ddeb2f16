package sfo.ops.share.nfs;

import sfo.ops.api.HostException;
import sfo.ops.server.ServerConfig;
import sfo.protocol.plan.Resource.NfsServer;

/** The server-wide blocks of a group's ganesha.conf. */
final class NfsGlobals {
    /** The lease, in seconds, for plans made by version 0.1.0, which have no server settings. */
    private static final int FORMER_LEASE = 8;

    private static final int FORMER_GRACE = 10;

    /** The file with the NFSv4 block. It is separate because the grace period is chosen at each start. */
    static final String V4_FILE = "nfsv4.conf";

    private static final String LOCKS = "    Enable_NLM = true;\n";

    /** What {@code nfs-server.sh} puts in front of the line that enables UDP, for NFS-Ganesha 5 and later. */
    private static final String START_OPTIONS = "    Allow_Set_Io_Flusher_Fail = true; Enable_UDP = false; #";

    /** What {@code nfs-server.sh} inserts before the line that disables locks, so that lock requests are refused. */
    private static final String REFUSE_LOCKS = "    Enable_NLM = true; NLM_Port = 32803; #";

    /** What {@code nfs-server.sh} adds to the cache's block, so that idle files are closed. */
    private static final String CLOSE_IDLE = "    FD_LWMark_Percent = 0; LRU_Run_Interval = 10;";

    private NfsGlobals() {}

    /** Removes the options that the start script added. They depend on the host, and must not cause a restart. */
    static String withoutStartOptions(String file) {
        return file.replace(START_OPTIONS, "").replace(REFUSE_LOCKS, "").replace(CLOSE_IDLE, "");
    }

    static boolean enablesLocks(String config) {
        return config.contains(LOCKS);
    }

    static int lease(ServerConfig config) {
        return config.options().nfsLease().orElse(FORMER_LEASE);
    }

    static String render(NfsServer server) throws HostException {
        StringBuilder out = new StringBuilder();
        out.append("# Made by simple-failover for group ").append(server.group());
        out.append("; changes are lost. See: sfo share\n");
        out.append("NFS_CORE_PARAM {\n    Protocols = 3, 4;\n    NFS_Port = 2049;\n    MNT_Port = 20048;\n");
        out.append("    mount_path_pseudo = true;\n    fsid_device = false;\n");
        boolean locks = NfsLocks.enabled(server);
        if (locks) {
            // Enable UDP, because some clients send lock requests over it. The exports still accept only TCP.
            out.append(LOCKS + "    NLM_Port = 32803;\n    Enable_RQUOTA = false;\n    Enable_UDP = true;\n}\n");
        } else {
            out.append("    Enable_NLM = false;\n    Enable_RQUOTA = false;\n    Enable_UDP = Mount;\n}\n");
        }
        out.append(
                locks || server.settings().isPresent()
                        ? "%include \"" + V4_FILE + "\"\n"
                        : v4(server, FORMER_LEASE, FORMER_GRACE));
        if (server.settings().isPresent()) {
            // Disable Ganesha's directory cache, which misses changes by Samba and local programs. Do so from the
            // start, because a reload cannot turn the cache off.
            out.append("MDCACHE {\n    Dir_Chunk = 0;\n}\n");
        }
        out.append("LOG {\n    Default_Log_Level = EVENT;\n}\n");
        return out.toString();
    }

    static String v4(NfsServer server, int lease, int grace) {
        StringBuilder out = new StringBuilder("NFSv4 {\n    Minor_Versions = 0, 1, 2;\n");
        out.append("    Graceless = false;\n");
        out.append("    Lease_Lifetime = ").append(lease).append(";\n");
        out.append("    Grace_Period = ").append(grace).append(";\n");
        out.append("    Only_Numeric_Owners = true;\n");
        out.append("    Server_Scope = \"").append(server.group()).append("\";\n");
        out.append("    Server_Owner = \"").append(server.group()).append("\";\n");
        out.append("    RecoveryBackend = fs;\n");
        out.append("    RecoveryRoot = \"").append(server.state()).append("\";\n}\n");
        return out.toString();
    }
}
