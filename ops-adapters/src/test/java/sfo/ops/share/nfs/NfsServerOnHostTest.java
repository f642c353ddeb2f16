package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.ops.share.GroupHostLab.ADDRESS;
import static sfo.ops.share.GroupHostLab.mounts;
import static sfo.ops.share.GroupHostLab.share;
import static sfo.ops.share.smb.SmbServerOnHostTest.catchHost;
import static sfo.ops.share.smb.SmbServerOnHostTest.ms;

import java.io.BufferedReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.GroupHostLab;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;
import sfo.testing.Scripts;

/** The group's NFS-Ganesha in a group host, with libnfs clients on the other end of the wire. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@HostTest
class NfsServerOnHostTest extends AdapterContract<NfsServer> {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @SuppressWarnings("NullAway.Init")
    private GroupHostLab lab;

    @BeforeAll
    static void host() {
        GroupHostLab.assumeHost("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cat", "nfs-cp");
    }

    @BeforeEach
    void lab() throws Exception {
        lab = new GroupHostLab("nfs");
        for (String folder : List.of("one", "two", "three")) {
            Path path = Files.createDirectories(dir.resolve("vol").resolve(folder));
            Files.writeString(path.resolve("hello"), "hello from " + folder);
        }
    }

    @AfterEach
    void away() throws Exception {
        lab.close();
    }

    private NfsServerAdapter adapter(String agent) {
        return new NfsServerAdapter(lab.exec, new GroupServers(lab.exec, dir.resolve(agent)));
    }

    private NfsServer server(Share... shares) {
        return new NfsServer(
                lab.group,
                List.of(shares),
                mounts(dir.resolve("vol")),
                dir.resolve("vol/.sfo/nfs").toString());
    }

    private static Share nfs(String name, int id, String path) {
        return share(name, Share.Protocol.NFS, id, path);
    }

    private static String url(String path, int version) {
        return "nfs://" + ADDRESS + "/" + path + "?version=" + version;
    }

    @Test
    void exportsAnswerInsideBeforeTheInterfaceOpensAndAClientOutsideAfter() throws Exception {
        Share limited = new Share(
                "limited", Share.Protocol.NFS, "tank", "two", false, false, List.of("192.0.2.7"), 2, Map.of());
        Share readOnly =
                new Share("look", Share.Protocol.NFS, "tank", "one", true, false, List.of("10.98.7.0/24"), 3, Map.of());
        Share newer = new Share(
                "newer", Share.Protocol.NFS, "tank", "two", false, false, List.of(), 4, Map.of("Protocols", "4"));
        Share reserved = new Share(
                "reserved",
                Share.Protocol.NFS,
                "tank",
                "two",
                false,
                false,
                List.of(),
                5,
                Map.of("PrivilegedPort", "true"));
        NfsServer server = server(nfs("one", 1, "one"), limited, readOnly, newer, reserved);
        long start = System.nanoTime();
        adapter("a").apply(server, call());
        long applied = System.nanoTime();
        AnsweringSharesAdapter asking = new AnsweringSharesAdapter(lab.exec);
        AnsweringShares question = new AnsweringShares(lab.group, server.shares(), ADDRESS);
        asking.apply(question, call());
        System.out.printf(
                "nfs: serving after %d ms, asked in %d ms%n", ms(start, applied), ms(applied, System.nanoTime()));

        lab.open();
        assertThat(lab.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
        assertThat(lab.client("nfs-cat", url("one/hello", 4)).out()).isEqualTo("hello from one");
        assertThat(lab.client("nfs-cat", url("look/hello", 3)).out()).isEqualTo("hello from one");
        assertThat(lab.client("nfs-cat", url("limited/hello", 3)).err()).contains("MNT3ERR_ACCES");
        Path local = Files.writeString(dir.resolve("local"), "written by a client");
        assertThat(lab.client("nfs-cp", local.toString(), url("one/new", 3)).ok())
                .isTrue();
        assertThat(dir.resolve("vol/one/new")).hasContent("written by a client");
        assertThat(lab.client("nfs-cp", local.toString(), url("look/new", 3)).ok())
                .isFalse();
    }

    @Test
    void anExportThatIsNotServedFailsTheQuestionByItsName() throws Exception {
        adapter("a").apply(server(nfs("one", 1, "one")), call());
        List<Share> more = List.of(nfs("one", 1, "one"), nfs("ghost", 9, "one"));
        AnsweringSharesAdapter asking = new AnsweringSharesAdapter(lab.exec);
        AnsweringShares question = new AnsweringShares(lab.group, more, ADDRESS);
        assertThat(catchHost(() -> asking.apply(question, call())))
                .hasMessageContaining("NFS ghost (")
                .hasMessageNotContaining("NFS one");
    }

    @Test
    void exportsChangeWhileAnOpenHandleGoesOn() throws Exception {
        NfsServerAdapter adapter = adapter("a");
        NfsServer before = server(nfs("one", 1, "one"), nfs("two", 2, "two"));
        adapter.apply(before, call());
        Facts was = adapter.inspect(before, call());
        lab.open();
        try (Handle handle = new Handle("one/disk")) {
            assertThat(handle.ask("write -P 7 0 4096")).contains("wrote 4096/4096");
            NfsServer after = server(nfs("one", 1, "one"), nfs("three", 3, "three"));
            long start = System.nanoTime();
            adapter.apply(after, call());
            System.out.printf("nfs: changed in place in %d ms%n", ms(start, System.nanoTime()));
            assertThat(adapter.holds(after, adapter.inspect(after, call()))).isTrue();
            assertThat(adapter.holds(before, adapter.inspect(before, call()))).isFalse();
            assertThat(lab.client("nfs-cat", url("three/hello", 3)).out()).isEqualTo("hello from three");
            assertThat(lab.client("nfs-cat", url("two/hello", 3)).ok()).isFalse();
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
            adapter.revert(after, was, call());
            assertThat(adapter.inspect(before, call())).isEqualTo(was);
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
        }
    }

    @Test
    void anOpenHandleGoesOnAtTheOtherApplianceWithoutWaitingForGrace() throws Exception {
        NfsServer server = server(nfs("one", 1, "one"));
        NfsServerAdapter a = adapter("a");
        a.apply(server, call());
        lab.open();
        assertThat(lab.client("nfs-cat", url("one/hello", 4)).out())
                .as("no client is known: no grace to wait for")
                .isEqualTo("hello from one");
        try (Handle handle = new Handle("one/disk")) {
            assertThat(handle.ask("write -P 7 0 4096")).contains("wrote 4096/4096");
            assertThat(handle.ask("flush")).isEmpty();
            lab.shut();
            a.revert(server, Facts.NOTHING, call());
            long start = System.nanoTime();
            adapter("b").apply(server, call());
            new AnsweringSharesAdapter(lab.exec)
                    .apply(new AnsweringShares(lab.group, server.shares(), ADDRESS), call());
            lab.open();
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
            assertThat(handle.ask("write -P 8 4096 4096")).contains("wrote 4096/4096");
            assertThat(handle.ask("flush")).isEmpty();
            System.out.printf(
                    "nfs: start of the other server to read, write and flush by an old handle: %d ms%n",
                    ms(start, System.nanoTime()));
            // the client of before is known here: only reclaims are taken, until it came or the time is up
            assertThat(lab.client("nfs-cat", url("one/hello", 4)).err()).contains("NFS4ERR_GRACE");
            assertThat(lab.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
        }
        await().atMost(Duration.ofSeconds(NfsGlobals.SHORTEST_GRACE + 10L))
                .until(() -> lab.client("nfs-cat", url("one/hello", 4)).ok());
    }

    /** Starts the server with the given command in front of it, and everything else as usual. */
    private NfsServerAdapter adapterBehind(String... prefix) {
        Exec exec = new Exec(argv -> argv.stream().anyMatch(word -> word.endsWith("nfs-server.sh"))
                ? Stream.concat(Stream.of(prefix), argv.stream()).toList()
                : argv);
        return new NfsServerAdapter(exec, new GroupServers(exec, dir.resolve("a")));
    }

    @Test
    void servesWithoutTheCapabilityToBecomeAnIoFlusher() throws Exception {
        NfsServer server = server(nfs("one", 1, "one"));
        adapterBehind("setpriv", "--bounding-set=-sys_resource").apply(server, call());
        lab.open();
        assertThat(lab.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
    }

    /** A kernel client asks the port mapper, tries the port over UDP, and then sends its request there. */
    @Test
    void aUdpPortIsOfferedOnlyIfItKeepsAnswering() throws Exception {
        adapter("a").apply(server(nfs("one", 1, "one")), call());
        lab.open();
        boolean offered = lab.client("rpcinfo", "-p", ADDRESS)
                .out()
                .lines()
                .anyMatch(line -> line.matches(" *100005 +3 +udp .*"));
        for (int request = 0; request < 3; request++) {
            Exec.Output reply = lab.client("rpcinfo", "-T", offered ? "udp" : "tcp", ADDRESS, "100005", "3");
            assertThat(reply.ok()).as("%s", reply).isTrue();
        }
    }

    @Test
    void aServerThatAnEarlierReleaseStartedIsNotRestarted() throws Exception {
        NfsServer server = server(nfs("one", 1, "one"));
        adapter("a").apply(server, call());
        Path folder = dir.resolve("a/servers/" + lab.group + "/nfs");
        Files.writeString(folder.resolve("ganesha.conf"), NfsConf.render(server));
        Files.writeString(folder.resolve("begun"), "");
        List<String> processes = lab.processes();

        assertThat(adapter("a").holds(server, adapter("a").inspect(server, call())))
                .isTrue();
        adapter("a").apply(server(nfs("one", 1, "one"), nfs("two", 2, "two")), call());
        assertThat(lab.processes()).containsExactlyInAnyOrderElementsOf(processes);
    }

    @Test
    void aServerThatExitsIsReportedWithItsOwnLogAlthoughRpcbindRuns() throws Exception {
        Path bin = Files.createDirectory(dir.resolve("vol/bin"));
        Scripts.write(bin.resolve("ganesha.nfsd"), """
                #!/bin/sh
                [ "$1" != -v ] || exit 0
                for log; do :; done
                printf 'main :FATAL :the cause\\nframe 1\\nframe 2\\nframe 3\\nframe 4\\n' >"$log"
                exit 2
                """);
        NfsServerAdapter adapter = adapterBehind("env", "PATH=" + bin + ":" + System.getenv("PATH"));
        Call call = Call.within(Duration.ofHours(1));
        assertThat(catchHost(() -> adapter.apply(server(nfs("one", 1, "one")), call)))
                .hasMessageContainingAll("exited", ":FATAL :the cause");
        assertThat(lab.processes()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theProbeTellsARestrictedDirectoryFromAServerThatCannotOpenFiles(boolean broken) throws Exception {
        shell("chown 4711:4711 vol/two; chmod 700 vol/two");
        Share newer = new Share(
                "newer", Share.Protocol.NFS, "tank", "three", false, false, List.of(), 3, Map.of("Protocols", "4"));
        NfsServer server = server(nfs("open", 1, "one"), nfs("private", 2, "two"), newer);
        // open_by_handle_at needs this capability.
        (broken ? adapterBehind("setpriv", "--bounding-set=-dac_read_search") : adapter("a")).apply(server, call());

        assertThat(new NfsProbe().ask(lab.group, ADDRESS, server.shares(), call()))
                .containsOnlyKeys("open", "private", "newer")
                .allSatisfy((share, fault) -> assertThat(fault).as(share).matches(broken ? ".*ERR_PERM.*" : ""));
    }

    @Test
    void aRestrictedDirectoryOfAnUnknownOwnerAnswersWithManagedGroups() throws Exception {
        shell("chown 4711:4711 vol/two; chmod 700 vol/two");
        NfsServer server = server(new Share(
                "managed",
                Share.Protocol.NFS,
                "tank",
                "two",
                false,
                false,
                List.of(),
                1,
                Map.of("Manage_Gids", "true")));
        adapter("a").apply(server, call());
        assertThat(new NfsProbe().ask(lab.group, ADDRESS, server.shares(), call()))
                .containsEntry("managed", "");
    }

    /** The behaviour behind the warning NFS-REMOUNT-NEEDED. */
    @Test
    void aHandleGoesStaleOnABtrfsSnapshotReplicaUntilTheClientRemounts() throws Exception {
        GroupHostLab.assumeHost("mkfs.btrfs", "btrfs");
        KernelSupport.assume(Files.readString(Path.of("/proc/filesystems")).contains("btrfs"), "btrfs");
        NfsServer server = server(nfs("one", 1, "one"));
        try {
            shell("for p in p1 p2; do truncate -s 256M $p.img; mkfs.btrfs -q $p.img; mkdir $p; mount $p.img $p; done");
            shell("btrfs subvolume create p1/tank; cp -a vol/one p1/tank; mount --bind p1/tank vol");
            adapter("a").apply(server, call());
            lab.open();
            try (Handle handle = new Handle("one/disk")) {
                assertThat(handle.ask("read 0 4096")).contains("read 4096/4096");
                lab.shut();
                adapter("a").revert(server, Facts.NOTHING, call());
                shell("btrfs subvolume snapshot -r p1/tank p1/s; btrfs send p1/s | btrfs receive p2");
                shell("btrfs subvolume snapshot p2/s p2/tank; umount -l vol p1; mount --bind p2/tank vol");
                adapter("b").apply(server, call());
                lab.open();
                assertThat(handle.ask("read 0 4096")).contains("NFS3ERR_STALE");
                assertThat(lab.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
            }
        } finally {
            shell("for m in vol p1 p2; do if mountpoint -q $m; then umount -l $m; fi; done");
        }
    }

    private void shell(String script) throws HostException {
        lab.exec.need(call(), "sh", "-ec", "cd \"$0\"; " + script, dir.toString());
    }

    @Override
    protected Adapter<NfsServer> adapter() {
        return adapter("a");
    }

    @Override
    protected NfsServer resource() {
        return server(nfs("one", 1, "one"));
    }

    /** It runs without a way to ask it. */
    @Override
    protected void halfApply() throws Exception {
        apply();
        kill("dbus-daemon");
    }

    @Override
    protected void takeAway() throws Exception {
        kill("ganesha.nfsd");
    }

    @Test
    void appliedAgainItGoesOnAndNothingOfItIsLeftInTheEnd() throws Exception {
        apply();
        List<String> first = lab.processes();
        apply();
        assertThat(lab.processes()).containsExactlyInAnyOrderElementsOf(first);
        revert(Facts.NOTHING);
        assertThat(lab.processes()).isEmpty();
        assertThat(dir.resolve("a/servers/" + lab.group + "/nfs")).doesNotExist();
        assertThat(Files.readString(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1))
                .doesNotContain("sfo-" + lab.group + "-nfs")
                .doesNotContain(dir.toString());
    }

    private void kill(String name) throws Exception {
        for (String pid : lab.processes()) {
            if (Files.readString(Path.of("/proc", pid, "comm")).startsWith(name)) {
                ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly();
                await().until(() -> !lab.processes().contains(pid));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1000})
    void manyExports(int count) throws Exception {
        Share[] many = IntStream.rangeClosed(1, count)
                .mapToObj(i -> nfs("share" + i, i, "one"))
                .toArray(Share[]::new);
        Set<String> commands = ConcurrentHashMap.newKeySet();
        Exec exec = new Exec(argv -> {
            commands.add(String.join(" ", argv));
            return argv;
        });
        long start = System.nanoTime();
        new NfsServerAdapter(exec, new GroupServers(exec, dir.resolve("a"))).apply(server(many), call());
        long applied = System.nanoTime();
        new AnsweringSharesAdapter(exec).apply(new AnsweringShares(lab.group, List.of(many), ADDRESS), call());
        // it is started, its records are made durable, and it is asked, which may be again and again
        assertThat(commands).as("different commands, however many exports").hasSize(3);
        System.out.printf(
                "nfs: %d exports served after %d ms, asked in %d ms%n",
                count, ms(start, applied), ms(applied, System.nanoTime()));
    }

    /** A client that opened a file once, by NFSv3, and keeps it. */
    private final class Handle implements AutoCloseable {
        private static final String PROMPT = "qemu-io> ";
        private final Process process;
        private final BufferedReader out;
        private final PrintStream in;

        Handle(String file) throws Exception {
            GroupHostLab.assumeHost("qemu-io");
            Path local = dir.resolve("disk");
            Files.write(local, new byte[1 << 20]);
            assertThat(lab.client("nfs-cp", local.toString(), url(file, 3)).ok())
                    .isTrue();
            String open = "nfs://" + ADDRESS + "/" + file;
            process = new ProcessBuilder(lab.atClient("stdbuf", "-oL", "qemu-io", "-f", "raw", "-t", "writeback", open))
                    .redirectErrorStream(true)
                    .start();
            out = process.inputReader(StandardCharsets.UTF_8);
            in = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
            toPrompt();
        }

        /** What it says to a command, up to its next prompt. */
        String ask(String command) throws Exception {
            in.println(command);
            return toPrompt();
        }

        private String toPrompt() throws Exception {
            StringBuilder said = new StringBuilder();
            for (int c = out.read(); c >= 0; c = out.read()) {
                said.append((char) c);
                if (said.indexOf(PROMPT) >= 0) {
                    return said.substring(0, said.length() - PROMPT.length());
                }
            }
            throw new AssertionError("qemu-io ended: " + said);
        }

        @Override
        public void close() {
            in.close();
            process.destroy();
        }
    }
}
