package sfo.ops.drill;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;

/** Lists the top directory of each share with the distribution's own clients, inside a drill's namespace. */
record StockClients(Exec exec) {
    private static final Duration EACH = Duration.ofSeconds(30);
    private static final String LOOPBACK = "127.0.0.1";
    /** A server that refuses an anonymous client by its permissions is working. */
    private static final Pattern DENIED =
            Pattern.compile("NT_STATUS_ACCESS_DENIED|NFS[34]ERR_(ACCES|PERM|GRACE)|Permission denied");

    static String tool(Share.Protocol protocol) {
        return protocol == Share.Protocol.SMB ? "smbclient" : "nfs-ls";
    }

    static boolean canList(Share share) {
        return share.protocol() == Share.Protocol.NFS || share.guest();
    }

    void list(String group, String address, List<Share> shares, Call call) throws HostException {
        for (Share share : shares.stream().filter(StockClients::canList).toList()) {
            String server = share.clients().isEmpty() && !address.contains(":") ? address : LOOPBACK;
            Exec.Output output = exec.run(call.atMost(EACH), GroupServers.inside(group, command(share, server)), "");
            String said = (output.err() + output.out()).strip();
            if (!output.ok() && !DENIED.matcher(said).find()) {
                throw new HostException(
                        ResourceNames.of(share) + ": " + said.substring(Math.max(0, said.length() - 300)));
            }
        }
    }

    private static List<String> command(Share share, String server) {
        if (share.protocol() == Share.Protocol.SMB) {
            return List.of(
                    "smbclient", "-s", "/dev/null", "-N", "-U", "%", "-c", "ls", "//" + server + "/" + share.name());
        }
        NfsExport export = NfsExport.of(share);
        return List.of(
                "nfs-ls",
                "nfs://" + server + export.paths().get(0) + (export.v3Path().isPresent() ? "" : "?version=4"));
    }
}
