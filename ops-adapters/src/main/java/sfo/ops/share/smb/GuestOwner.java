package sfo.ops.share.smb;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers.Server;

/**
 * Lets anonymous clients write to the files that they created. These files belong to the Unix user "nobody". At
 * startup, Samba maps that user to the SID of Guest, which anonymous sessions do not have. This class maps it to the
 * Unix user's own SID instead, which every guest session has.
 */
final class GuestOwner {
    /**
     * Extends Samba's ID cache time from one week to 500 weeks. Samba would overwrite our mapping when its own cache
     * entry expires.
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
