package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.ops.share.GroupHostLab.call;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.OnOwnKernel;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.share.GroupHostLab;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/** The plain kernel server serves an exports file, and both of a group's servers give the same answers for its import. */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@OnOwnKernel
class KernelNfsImportTest {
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

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @SuppressWarnings("NullAway.Init")
    private GroupHostLab lab;

    @SuppressWarnings("NullAway.Init")
    private GroupServers servers;

    @BeforeEach
    void lab() throws Exception {
        GroupHostLab.assumeHost("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cat", "nfs-cp", "setpriv");
        lab = new GroupHostLab("knfsi");
        // The path of the D-Bus socket must be short.
        servers = new GroupServers(lab.exec, Path.of("/run", lab.group));
    }

    @AfterEach
    void away() throws Exception {
        if (lab != null) {
            lab.close();
        }
    }

    @Test
    void clientRulesMatchTheOriginal() throws Exception {
        NfsComparison all = new NfsComparison(lab, dir, dir, "one/deep", "my two");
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
        NfsComparison all = new NfsComparison(lab, dir, dir, "top", "top/in", "out");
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
        NfsComparison all = new NfsComparison(lab, dir, dir, "top");
        KernelNfsAdapter kernel = new KernelNfsAdapter(lab.exec, servers);
        kernel.apply(server(NfsExport.MOUNT_PATH, "/a"), call(60));
        assertThat(all.answersOf(
                        kernel, server(NfsExport.MOUNT_PATH, "/a/b", NfsExport.MOUNT_PATH_V4, "/c"), "/a/b", "/c"))
                .containsEntry("10.98.7.1 user v3 /a/b", "top 1000:1000")
                .containsEntry("10.98.7.1 user v4 /c", "top 1000:1000");
    }

    private NfsServer server(String... options) {
        List<Share> shares = List.of(NfsRulesTest.share(1, "old/top", "", options));
        return new NfsServer(
                lab.group, shares, GroupHostLab.mounts(dir), dir.resolve(".sfo").toString(), true);
    }

    private Map<String, String> compare(NfsComparison all, String exports, String... paths) throws Exception {
        Path file = all.write("exports", exports);
        KernelNfsAdapter kernel = new KernelNfsAdapter(lab.exec, servers);
        NfsServer onKernel = all.imported(file, true);
        GroupServers.Server plain = servers.server(lab.group, "nfs");
        Map<String, String> original;
        try {
            String ownEtc = servers.script("own-etc.sh", plain).toString();
            servers.start(plain, List.of("sh", "-ec", PLAIN, "sh", ownEtc, file.toString()), List.of(dir), call(60));
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> RunFiles.read(plain.file("output.log")).contains("ready"));
            original = all.answers(paths);
        } finally {
            kernel.revert(onKernel, Facts.NOTHING, call(60));
        }
        assertThat(NfsComparison.differences(original, all.answersOf(kernel, onKernel, paths)))
                .as("kernel server")
                .isEmpty();
        NfsServerAdapter ganesha = new NfsServerAdapter(lab.exec, servers);
        assertThat(NfsComparison.differences(original, all.answersOf(ganesha, all.imported(file, false), paths)))
                .as("Ganesha")
                .isEmpty();
        return original;
    }
}
