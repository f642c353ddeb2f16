package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.nfs;
import static sfo.ops.share.ServerHost.ADDRESS;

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
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.TestServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;
import sfo.testing.Scripts;

/** Runs NFS-Ganesha in a group's network namespace, with libnfs clients. */
@HostTest
class NfsServerOnHostTest extends AdapterContract<NfsServer> {
    private final ServerHost host =
            new ServerHost(this, "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cat", "nfs-cp");

    @BeforeEach
    void createFiles() {
        host.createFiles();
    }

    private NfsServerAdapter adapter(String agent) {
        return new NfsServerAdapter(EXEC, host.servers(agent));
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
        Share newer = Samples.export("newer", 4, "two", Map.of("Protocols", "4"));
        Share reserved = Samples.export("reserved", 5, "two", Map.of("PrivilegedPort", "true"));
        NfsServer server = host.nfsServer(nfs("one", 1, "one"), limited, readOnly, newer, reserved);
        adapter("a").apply(server, call());
        host.verify(server.shares());

        host.open();
        assertThat(host.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
        assertThat(host.client("nfs-cat", url("one/hello", 4)).out()).isEqualTo("hello from one");
        assertThat(host.client("nfs-cat", url("look/hello", 3)).out()).isEqualTo("hello from one");
        assertThat(host.client("nfs-cat", url("limited/hello", 3)).err()).contains("MNT3ERR_ACCES");
        Path local = Files.writeString(dir.resolve("local"), "written by a client");
        assertThat(host.client("nfs-cp", local.toString(), url("one/new", 3)).ok())
                .isTrue();
        assertThat(dir.resolve("vol/one/new")).hasContent("written by a client");
        assertThat(host.client("nfs-cp", local.toString(), url("look/new", 3)).ok())
                .isFalse();
    }

    @Test
    void aServerThatStallsBrieflyIsNotBroken() throws Exception {
        NfsServer server = host.nfsServer(nfs("one", 1, "one"));
        adapter("a").apply(server, call());
        GroupServers servers = host.servers("a");
        long ganesha = servers.process(servers.server(host.group, "nfs"), "ganesha.nfsd")
                .orElseThrow()
                .pid();
        run("kill", "-STOP", ganesha);
        spawn("sh", "-c", "sleep 4; kill -CONT $0", ganesha);
        assertThat(holds(adapter("a"), server)).isTrue();
    }

    @Test
    void verificationNamesAMissingExport() throws Exception {
        adapter("a").apply(host.nfsServer(nfs("one", 1, "one")), call());
        List<Share> more = List.of(nfs("one", 1, "one"), nfs("ghost", 9, "one"));
        assertThatThrownBy(() -> host.verify(more))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("NFS ghost (")
                .hasMessageNotContaining("NFS one");
    }

    @Test
    void exportsChangeWhileAnOpenHandleGoesOn() throws Exception {
        NfsServerAdapter adapter = adapter("a");
        NfsServer before = host.nfsServer(nfs("one", 1, "one"), nfs("two", 2, "two"));
        adapter.apply(before, call());
        Facts was = adapter.inspect(before, call());
        host.open();
        try (var handle = openNewFile("one/disk")) {
            assertThat(handle.ask("write -P 7 0 4096")).contains("wrote 4096/4096");
            NfsServer after = host.nfsServer(nfs("one", 1, "one"), nfs("three", 3, "three"));
            adapter.apply(after, call());
            assertThat(holds(adapter, after)).isTrue();
            assertThat(holds(adapter, before)).isFalse();
            assertThat(host.client("nfs-cat", url("three/hello", 3)).out()).isEqualTo("hello from three");
            assertThat(host.client("nfs-cat", url("two/hello", 3)).ok()).isFalse();
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
            adapter.revert(after, was, call());
            assertThat(adapter.inspect(before, call())).isEqualTo(was);
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
        }
    }

    @Test
    void anOpenHandleGoesOnAtTheOtherApplianceWithoutWaitingForGrace() throws Exception {
        NfsServer server = host.nfsServer(nfs("one", 1, "one"));
        NfsServerAdapter a = adapter("a");
        a.apply(server, call());
        host.open();
        assertThat(host.client("nfs-cat", url("one/hello", 4)).out())
                .as("no client is known: no grace to wait for")
                .isEqualTo("hello from one");
        try (var handle = openNewFile("one/disk")) {
            assertThat(handle.ask("write -P 7 0 4096")).contains("wrote 4096/4096");
            assertThat(handle.ask("flush")).isEmpty();
            host.shut();
            a.revert(server, Facts.NOTHING, call());
            adapter("b").apply(server, call());
            host.verify(server.shares());
            host.open();
            assertThat(handle.ask("read -P 7 0 4096")).contains("read 4096/4096");
            assertThat(handle.ask("write -P 8 4096 4096")).contains("wrote 4096/4096");
            assertThat(handle.ask("flush")).isEmpty();
            // The server knows the earlier client, so it accepts only reclaims until that client returns or the grace
            // period ends.
            assertThat(host.client("nfs-cat", url("one/hello", 4)).err()).contains("NFS4ERR_GRACE");
            assertThat(host.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .until(() -> host.client("nfs-cat", url("one/hello", 4)).ok());
    }

    /**
     * Returns an adapter that prepends {@code prefix} to the command that starts the server. Other commands are
     * unchanged.
     */
    private NfsServerAdapter adapterBehind(String... prefix) {
        Exec exec = new Exec(argv -> argv.stream().anyMatch(word -> word.endsWith("nfs-server.sh"))
                ? Stream.concat(Stream.of(prefix), argv.stream()).toList()
                : argv);
        return new NfsServerAdapter(exec, TestServers.in(exec, dir.resolve("a")));
    }

    @Test
    void servesWithoutTheCapabilityToBecomeAnIoFlusher() throws Exception {
        NfsServer server = host.nfsServer(nfs("one", 1, "one"));
        adapterBehind("setpriv", "--bounding-set=-sys_resource").apply(server, call());
        host.open();
        assertThat(host.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
    }

    /** A kernel client asks the port mapper, tries the port over UDP, and then sends its request there. */
    @Test
    void aUdpPortIsOfferedOnlyIfItKeepsAnswering() throws Exception {
        adapter("a").apply(host.nfsServer(nfs("one", 1, "one")), call());
        host.open();
        boolean offered = host.client("rpcinfo", "-p", ADDRESS)
                .out()
                .lines()
                .anyMatch(line -> line.matches(" *100005 +3 +udp .*"));
        for (int request = 0; request < 3; request++) {
            Exec.Output reply = host.client("rpcinfo", "-T", offered ? "udp" : "tcp", ADDRESS, "100005", "3");
            assertThat(reply.ok()).as("%s", reply).isTrue();
        }
    }

    @Test
    void aServerThatAnEarlierReleaseStartedIsNotRestarted() throws Exception {
        NfsServer server = host.nfsServer(nfs("one", 1, "one"));
        adapter("a").apply(server, call());
        Path folder = dir.resolve("a/servers/" + host.group + "/nfs");
        Files.writeString(folder.resolve("ganesha.conf"), NfsConf.render(server));
        Files.writeString(folder.resolve("begun"), "");
        List<String> processes = host.processes();

        assertThat(holds(adapter("a"), server)).isTrue();
        adapter("a").apply(host.nfsServer(nfs("one", 1, "one"), nfs("two", 2, "two")), call());
        assertThat(host.processes()).containsExactlyInAnyOrderElementsOf(processes);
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
        assertThatThrownBy(() -> adapter.apply(host.nfsServer(nfs("one", 1, "one")), call))
                .isInstanceOf(HostException.class)
                .hasMessageContainingAll("exited", ":FATAL :the cause");
        assertThat(host.processes()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theProbeTellsARestrictedDirectoryFromAServerThatCannotOpenFiles(boolean broken) throws Exception {
        sh("chown 4711:4711 vol/two; chmod 700 vol/two");
        Share newer = Samples.export("newer", 3, "three", Map.of("Protocols", "4"));
        NfsServer server = host.nfsServer(nfs("open", 1, "one"), nfs("private", 2, "two"), newer);
        // open_by_handle_at needs this capability.
        (broken ? adapterBehind("setpriv", "--bounding-set=-dac_read_search") : adapter("a")).apply(server, call());

        assertThat(NfsProbe.ask(host.group, ADDRESS, server.shares(), call()))
                .containsOnlyKeys("open", "private", "newer")
                .allSatisfy((share, fault) -> assertThat(fault).as(share).matches(broken ? ".*ERR_PERM.*" : ""));
    }

    @Test
    void aRestrictedDirectoryOfAnUnknownOwnerAnswersWithManagedGroups() throws Exception {
        sh("chown 4711:4711 vol/two; chmod 700 vol/two");
        NfsServer server = host.nfsServer(Samples.export("managed", 1, "two", Map.of("Manage_Gids", "true")));
        adapter("a").apply(server, call());
        assertThat(NfsProbe.ask(host.group, ADDRESS, server.shares(), call())).containsEntry("managed", "");
    }

    /** Demonstrates the problem that NFS-REMOUNT-NEEDED warns about. */
    @Test
    void aHandleGoesStaleOnABtrfsSnapshotReplicaUntilTheClientRemounts() throws Exception {
        requireBtrfs();
        NfsServer server = host.nfsServer(nfs("one", 1, "one"));
        mountNew("p1", "btrfs", 256);
        mountNew("p2", "btrfs", 256);
        sh("btrfs subvolume create p1/tank; cp -a vol/one p1/tank; mount --bind p1/tank vol");
        adapter("a").apply(server, call());
        host.open();
        try (var handle = openNewFile("one/disk")) {
            assertThat(handle.ask("read 0 4096")).contains("read 4096/4096");
            host.shut();
            adapter("a").revert(server, Facts.NOTHING, call());
            sh("btrfs subvolume snapshot -r p1/tank p1/s; btrfs send p1/s | btrfs receive p2");
            sh("btrfs subvolume snapshot p2/s p2/tank; umount -l vol p1; mount --bind p2/tank vol");
            adapter("b").apply(server, call());
            host.open();
            assertThat(handle.ask("read 0 4096")).contains("NFS3ERR_STALE");
            assertThat(host.client("nfs-cat", url("one/hello", 3)).out()).isEqualTo("hello from one");
        }
    }

    @Override
    protected Adapter<NfsServer> adapter() {
        return adapter("a");
    }

    @Override
    protected NfsServer resource() {
        return host.nfsServer(nfs("one", 1, "one"));
    }

    /** Leaves the server running without its D-Bus connection. */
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
    void reapplyingKeepsTheProcessesAndRevertRemovesThem() throws Exception {
        apply();
        List<String> first = host.processes();
        apply();
        assertThat(host.processes()).containsExactlyInAnyOrderElementsOf(first);
        revert(Facts.NOTHING);
        assertThat(host.processes()).isEmpty();
        assertThat(dir.resolve("a/servers/" + host.group + "/nfs")).doesNotExist();
        assertThat(Files.readString(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1))
                .doesNotContain("sfo-" + host.group + "-nfs")
                .doesNotContain(dir.toString());
    }

    /** Finds the processes before it kills any, because others may exit together with them. */
    private void kill(String name) throws Exception {
        List<ProcessHandle> found = host.processes().stream()
                .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                .filter(process -> process.info().command().orElse("").endsWith("/" + name))
                .toList();
        assertThat(found).isNotEmpty();
        for (ProcessHandle process : found) {
            process.destroyForcibly();
            until(() -> !host.processes().contains(Long.toString(process.pid())));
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
        new NfsServerAdapter(exec, TestServers.in(exec, dir.resolve("a"))).apply(host.nfsServer(many), call());
        new AnsweringSharesAdapter().apply(new AnsweringShares(host.group, List.of(many), ADDRESS), call());
        // The commands start the server, flush its records and query it. The query may be repeated.
        assertThat(commands).as("different commands, however many exports").hasSize(3);
    }

    /** Creates the file and keeps it open over NFSv3. */
    private ServerHost.Session openNewFile(String file) throws Exception {
        Path local = sparseFile(dir.resolve("disk"), 1 << 20);
        run(in(host.client), "nfs-cp", local, url(file, 3));
        return host.openImage("nfs://" + ADDRESS + "/" + file);
    }
}
