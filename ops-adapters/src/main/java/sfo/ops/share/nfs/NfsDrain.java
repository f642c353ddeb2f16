package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;

/**
 * Lets an NFS server finish its requests before a move. If a reply were lost in the move, the client would repeat the
 * request, and a repeated removal or rename would fail on the next server.
 */
public final class NfsDrain {
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private NfsDrain() {}

    /** Makes the server finish the non-repeatable requests in progress, and start no new ones for a few seconds. */
    public static void beforeMove(Exec exec, GroupServers servers, String group, Call call) throws HostException {
        Server server = servers.server(group, "nfs");
        if (Preload.GANESHA_RECOVERY.isLoadedIn(servers, server)) {
            RunFiles.delete(server.file("drained"));
            RunFiles.write(server.file("draining"), "");
            Poll.QUICKLY.within(call.atMost(LIMIT), () -> Files.exists(server.file("drained")));
        } else if (Files.exists(server.file(KernelNfsAdapter.RECOVERY))) {
            List<String> drain =
                    List.of("/bin/sh", servers.script("kernel-nfs.sh", server).toString(), "drain");
            exec.need(call, GroupServers.inside(group, drain), "");
        }
    }
}
