package sfo.ops.share.nfs;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;

/**
 * With {@code Manage_Gids}, NFS-Ganesha looks up a user's Unix groups and keeps them for 30 minutes. All other exports
 * use the groups that the client states.
 */
public final class NfsGroupCache {
    private NfsGroupCache() {}

    /** Makes every server on this host look the groups up again. */
    public static void purge(Exec exec, GroupServers servers, Call call) throws HostException {
        for (Server server : servers.all("nfs")) {
            if (RunFiles.read(server.file("ganesha.conf")).contains("Manage_Gids")
                    && servers.programs(server).containsKey("ganesha.nfsd")) {
                exec.need(call, NfsServerAdapter.dbusSend(server, "admin", "admin.purge_gids", call), "");
            }
        }
    }
}
