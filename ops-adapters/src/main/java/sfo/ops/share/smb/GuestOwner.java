package sfo.ops.share.smb;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers.Server;

/**
 * Lets anonymous clients write to what they have created. When Samba starts, it caches the SID of Guest as the owner of
 * the files of nobody. An anonymous session lacks that SID, but every kind of guest has the SID of the Unix user.
 */
final class GuestOwner {
    /**
     * Extends Samba's ID cache time from one week to 500, because Samba replaces the mapping when its own entry
     * expires.
     */
    static final String KEEP_MAPPING = "--option=idmap cache time=302400000";

    private static final int NOBODY = 65534;

    private GuestOwner() {}

    static boolean isNeeded(String config) {
        return config.contains("    guest ok = yes\n");
    }

    /** Writes the mapping to the server's cache. Call this after each start, once the server listens. */
    static void map(Exec exec, Server server, Call call) throws HostException {
        String conf = server.file("smb.conf").toString();
        exec.need(call, "net", "-s", conf, "cache", "add", "IDMAP/UID2SID/" + NOBODY, "S-1-22-1-" + NOBODY, "+500w");
    }
}
