package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.ops.OnOwnKernel;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.server.TestServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Imports an exports file, and serves the result with each of a group's two NFS server types. Both must answer clients
 * as the plain kernel server does with the original file.
 */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@OnOwnKernel
class KernelNfsImportTest extends Sandbox {
    private static final String PLAIN = """
            mkdir -p /run/rpc_pipefs /run/nfs
            /bin/sh "$1" exports exports.d nfs.conf nfs.conf.d
            cp "$2" /etc/exports
            # The testbed's root file system cannot be exported.
            printf '[exports]\\nrootdir=%s\\n' "${2%/*}" >/etc/nfs.conf
            mount -n -t nfsd none /proc/fs/nfsd
            mount -n -t rpc_pipefs none /run/rpc_pipefs
            mount -n --bind /run/nfs /var/lib/nfs
            rpcbind
            nfsdcld -p /run/rpc_pipefs -s /run/nfs/cld
            rpc.mountd
            exportfs -r
            rpc.nfsd --grace-time 10 --lease-time 10
            echo Y >/proc/fs/lockd/nlm_end_grace
            echo ready
            exec sleep infinity
            """;

    private final ServerHost host =
            new ServerHost(this, "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cat", "nfs-cp", "setpriv");

    /** Runs below /run, because the path of the D-Bus socket must be short. */
    private final GroupServers servers = TestServers.in(EXEC, Path.of("/run", host.group));

    @Test
    void clientRulesMatchTheOriginal() throws Exception {
        NfsComparison all = new NfsComparison(host, dir, dir, "one/deep", "my two");
        Files.writeString(
                Path.of("/etc/hosts"),
                "10.98.7.1 build.example.com build\n10.98.7.2 desk.example.com\n",
                StandardOpenOption.APPEND);
        Map<String, String> answers = compare(all, """
                OLD/one/deep *(ro,insecure) *.example.com(rw) build(rw,no_root_squash)
                "OLD/my two" -rw,all_squash 10.98.7.0/255.255.255.0(anonuid=7) 10.98.7.128/25(ro) 10.98.7.2(sec=krb5p,sec=sys,ro)
                """, "OLD/one/deep", "OLD/my two");
        assertThat(answers)
                .containsEntry("10.98.7.1 root v4 OLD/one/deep", "one/deep 0:0")
                .containsEntry("10.98.7.2 root v3 OLD/one/deep", "one/deep 65534:65534")
                .containsEntry("10.98.7.2 port v3 OLD/one/deep", "denied")
                .containsEntry("10.98.7.130 port v4 OLD/one/deep", "one/deep ro")
                .containsEntry("10.98.7.130 user v3 OLD/my two", "my two 7:65534");
    }

    @Test
    void anNfsV4RootMatchesTheOriginal() throws Exception {
        NfsComparison all = new NfsComparison(host, dir, dir, "top", "top/in", "out");
        Map<String, String> answers = compare(all, """
                OLD/top 10.98.7.0/25(rw,fsid=0,crossmnt)
                OLD/top/in 10.98.7.0/25(rw)
                OLD/out 10.98.7.0/25(ro)
                """, "/", "/in", "OLD/top/in", "OLD/out");
        assertThat(answers)
                .containsEntry("10.98.7.1 user v4 /", "top 1000:1000")
                .containsEntry("10.98.7.1 user v4 /in", "top/in 1000:1000")
                .containsEntry("10.98.7.1 user v3 OLD/out", "out ro")
                .containsEntry("10.98.7.1 user v4 OLD/out", "denied");
    }

    @Test
    void aRunningKernelServerMovesAnExportToTwoNewPaths() throws Exception {
        NfsComparison all = new NfsComparison(host, dir, dir, "top");
        KernelNfsAdapter kernel = new KernelNfsAdapter(EXEC, servers);
        kernel.apply(server(NfsExport.MOUNT_PATH, "/a"), call());
        assertThat(all.answersOf(
                        kernel, server(NfsExport.MOUNT_PATH, "/a/b", NfsExport.MOUNT_PATH_V4, "/c"), "/a/b", "/c"))
                .containsEntry("10.98.7.1 user v3 /a/b", "top 1000:1000")
                .containsEntry("10.98.7.1 user v4 /c", "top 1000:1000");
    }

    private NfsServer server(String... options) {
        List<Share> shares = List.of(NfsRulesTest.share(1, "old/top", "", options));
        return new NfsServer(
                host.group,
                shares,
                Map.of("tank", dir.toString()),
                dir.resolve(".sfo").toString(),
                true,
                Optional.empty(),
                List.of());
    }

    private Map<String, String> compare(NfsComparison all, String exports, String... paths) throws Exception {
        Path file = all.write("exports", exports);
        KernelNfsAdapter kernel = new KernelNfsAdapter(EXEC, servers);
        NfsServer onKernel = all.imported(file, true);
        GroupServers.Server plain = servers.server(host.group, "nfs");
        Map<String, String> original;
        try {
            String ownEtc = servers.script("own-etc.sh", plain).toString();
            servers.start(plain, List.of("sh", "-ec", PLAIN, "sh", ownEtc, file.toString()), List.of(dir), call());
            until(() -> RunFiles.read(plain.file("output.log")).contains("ready"));
            original = all.answers(paths);
        } finally {
            kernel.revert(onKernel, Facts.NOTHING, call());
        }
        assertThat(NfsComparison.differences(original, all.answersOf(kernel, onKernel, paths)))
                .as("kernel server")
                .isEmpty();
        NfsServerAdapter ganesha = new NfsServerAdapter(EXEC, servers);
        assertThat(NfsComparison.differences(original, all.answersOf(ganesha, all.imported(file, false), paths)))
                .as("Ganesha")
                .isEmpty();
        return original;
    }
}
