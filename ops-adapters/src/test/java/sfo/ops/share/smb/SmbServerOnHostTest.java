package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.smb;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.TestServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.ServerFindings;
import sfo.ops.share.ServerHost;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Runs Samba in a group's network namespace, with smbclient. */
@HostTest
class SmbServerOnHostTest extends AdapterContract<SmbServer> {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbcontrol", "pdbedit");

    @BeforeEach
    void createFiles() {
        host.createFiles();
    }

    private SmbServerAdapter adapter(String agent) {
        return new SmbServerAdapter(EXEC, host.servers(agent));
    }

    @Test
    void sharesAnswerInsideBeforeTheInterfaceOpensAndAClientOutsideAfter() throws Exception {
        SmbServer server = host.smbServer(smb("one", 1, "one"), smb("two", 2, "two"));
        SmbServerAdapter adapter = adapter("a");
        adapter.apply(server, call());
        AnsweringSharesAdapter asking = new AnsweringSharesAdapter();
        AnsweringShares question = new AnsweringShares(host.group, server.shares(), ADDRESS);
        asking.apply(question, call());
        assertThat(holds(asking, question)).isTrue();

        assertThat(host.client("smbclient", "-s", "/dev/null", "-N", "-t", "1", "//" + ADDRESS + "/one", "-c", "ls")
                        .ok())
                .isFalse();
        host.open();
        assertThat(host.smb("one", "%", "get hello -")).contains("hello from one");
        Path local = Files.writeString(dir.resolve("local"), "written by a client");
        assertThat(host.smb("two", "%", "put " + local + " new")).doesNotContain("NT_STATUS");
        assertThat(dir.resolve("vol/two/new")).hasContent("written by a client");
    }

    @Test
    void verificationNamesAMissingShare() throws Exception {
        SmbServer server = host.smbServer(smb("one", 1, "one"));
        adapter("a").apply(server, call());
        List<Share> more = List.of(smb("one", 1, "one"), smb("ghost", 9, "one"));
        AnsweringSharesAdapter asking = new AnsweringSharesAdapter();
        AnsweringShares question = new AnsweringShares(host.group, more, ADDRESS);
        assertThatThrownBy(() -> asking.apply(question, call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("SMB ghost (NT_STATUS_BAD_NETWORK_NAME)")
                .hasMessageNotContaining("SMB one");
        assertThat(holds(asking, question)).isFalse();
    }

    @Test
    void sharesChangeWithoutABreakForClientsOfOthers() throws Exception {
        SmbServerAdapter adapter = adapter("a");
        SmbServer before = host.smbServer(smb("one", 1, "one"), smb("two", 2, "two"));
        adapter.apply(before, call());
        host.open();
        try (var one = host.openShare("one");
                var two = host.openShare("two")) {
            assertThat(one.ask("ls hello")).contains(" hello ");
            assertThat(two.ask("ls hello")).contains(" hello ");
            SmbServer after = host.smbServer(smb("one", 1, "one"), smb("three", 3, "three"));
            Facts was = adapter.inspect(before, call());
            adapter.apply(after, call());
            assertThat(holds(adapter, after)).isTrue();
            assertThat(holds(adapter, before)).isFalse();
            assertThat(host.smb("three", "%", "get hello -")).contains("hello from three");
            assertThat(host.smb("two", "%", "ls")).contains("NT_STATUS_BAD_NETWORK_NAME");
            assertThat(one.ask("ls hello")).contains(" hello ");
            assertThat(two.ask("ls hello")).contains("NT_STATUS_CONNECTION_");

            adapter.revert(after, was, call());
            assertThat(adapter.inspect(before, call())).isEqualTo(was);
            assertThat(one.ask("ls hello")).contains(" hello ");
        }
    }

    @Test
    void usersAndSidAreTheSameOnTheOtherAppliance() throws Exception {
        Share users = new Share("users", Share.Protocol.SMB, "tank", "one", false, false, List.of(), 1, Map.of());
        SmbServer server = host.smbServer(users);
        SmbServerAdapter a = adapter("a");
        a.apply(server, call());
        String conf = dir.resolve("a/servers/" + host.group + "/smb/smb.conf").toString();
        EXEC.need(call(), List.of("smbpasswd", "-c", conf, "-s", "-a", "root"), "a secret\na secret\n");
        host.open();
        assertThat(host.smb("users", "root%a secret", "get hello -")).contains("hello from one");
        assertThat(host.smb("users", "root%wrong", "get hello -")).contains("NT_STATUS_LOGON_FAILURE");
        assertThat(host.smb("users", "%", "get hello -")).contains("NT_STATUS_ACCESS_DENIED");
        host.verify(server.shares());
        String sid = sid(conf);
        a.revert(server, Facts.NOTHING, call());

        adapter("b").apply(server, call());
        assertThat(sid(dir.resolve("b/servers/" + host.group + "/smb/smb.conf").toString()))
                .isEqualTo(sid);
        assertThat(host.smb("users", "root%a secret", "get hello -")).contains("hello from one");
    }

    @Override
    protected Adapter<SmbServer> adapter() {
        return adapter("a");
    }

    @Override
    protected SmbServer resource() {
        return host.smbServer(smb("one", 1, "one"));
    }

    private Path running() {
        return dir.resolve("a/servers/" + host.group + "/smb");
    }

    /** The server has started, but its loaded configuration was not recorded. */
    @Override
    protected void halfApply() throws Exception {
        apply();
        Files.delete(running().resolve("smb.conf.loaded"));
    }

    @Override
    protected void takeAway() throws Exception {
        String main = Files.readString(running().resolve("pid/smbd.pid")).strip();
        ProcessHandle.of(Long.parseLong(main)).orElseThrow().destroyForcibly();
        until(() -> !holds());
    }

    @Test
    void reapplyingKeepsTheProcessesAndRevertRemovesThem() throws Exception {
        apply();
        // Wait until the process list stops changing, so that the child that handled the readiness probe has exited.
        AtomicReference<List<String>> look = new AtomicReference<>(List.of());
        List<String> first = Awaitility.await()
                .pollInterval(Duration.ofMillis(300))
                .until(host::processes, now -> now.equals(look.getAndSet(now)));
        apply();
        assertThat(first).isNotEmpty();
        assertThat(host.processes()).containsAll(first);
        revert(Facts.NOTHING);
        assertThat(host.processes()).isEmpty();
        assertThat(running()).doesNotExist();
        assertThat(Files.readString(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1))
                .doesNotContain("sfo-" + host.group + "-smb")
                .doesNotContain(dir.toString());
    }

    @Test
    void itSeesItsOwnVolumesAndHoldsNoOther() throws Exception {
        SmbServerAdapter adapter = adapter("a");
        Path own = mountTmpfs("my tank");
        Path foreign = mountTmpfs("foreign");
        Share here = new Share("here", Share.Protocol.SMB, "own", "", false, true, List.of(), 1, Map.of());
        String state = own.resolve(".sfo/samba").toString();
        SmbServer before = new SmbServer(host.group, List.of(here), Map.of("own", own.toString()), state);
        adapter.apply(before, call());
        host.open();
        Files.writeString(own.resolve("data/hello"), "from the volume");
        assertThat(host.smb("here", "%", "get hello -")).contains("from the volume");
        assertThat(heldInside(foreign)).as("mounted in the server's view").isFalse();
        assertThat(heldInside(own)).isTrue();

        Path later = mountTmpfs("later");
        Share there = new Share("there", Share.Protocol.SMB, "later", "", false, true, List.of(), 2, Map.of());
        Map<String, String> mounts = Map.of("own", own.toString(), "later", later.toString());
        SmbServer after = new SmbServer(host.group, List.of(here, there), mounts, state);
        adapter.apply(after, call());
        Files.writeString(later.resolve("data/hello"), "from the later one");
        assertThat(host.smb("there", "%", "get hello -")).contains("from the later one");
        adapter.revert(after, Facts.NOTHING, call());
        for (Path volume : List.of(own, foreign, later)) {
            Mounts.unmount(EXEC, volume, call());
        }
    }

    private boolean heldInside(Path volume) throws Exception {
        String pid = host.processes().get(0);
        return Files.readString(Path.of("/proc", pid, "mountinfo"))
                .contains(volume.toString().replace(" ", "\\040"));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1000})
    void manySharesNeedNoMoreCommands(int count) throws Exception {
        Share[] many = IntStream.rangeClosed(1, count)
                .mapToObj(i -> smb("share" + i, i, "one"))
                .toArray(Share[]::new);
        AtomicInteger commands = new AtomicInteger();
        Exec exec = new Exec(argv -> {
            commands.incrementAndGet();
            return argv;
        });
        new SmbServerAdapter(exec, TestServers.in(exec, dir.resolve("a"))).apply(host.smbServer(many), call());
        new AnsweringSharesAdapter().apply(new AnsweringShares(host.group, List.of(many), ADDRESS), call());
        assertThat(commands).as("commands, however many shares").hasValue(2);
    }

    private String sid(String conf) throws HostException {
        return run("pdbedit", "-s", conf, "-v", "-u", "root")
                .lines()
                .filter(line -> line.startsWith("User SID"))
                .findFirst()
                .orElseThrow();
    }

    private Path mountTmpfs(String name) {
        run("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=0777", "volume", dir.resolve(name));
        return dir.resolve(name);
    }

    @Test
    void servesTheOldestDialectOfSmb2() throws Exception {
        adapter("a").apply(host.smbServer(smb("one", 1, "one")), call());
        host.open();
        assertThat(host.smb("one", "%", "get hello -", "-m", "SMB2_02")).contains("hello from one");
    }

    @Test
    void anUnknownUserIsAGuestOnlyWhileAShareAdmitsGuests() throws Exception {
        Share closed = new Share("two", Share.Protocol.SMB, "tank", "two", false, false, List.of(), 2, Map.of());
        adapter("a").apply(host.smbServer(closed), call());
        host.open();
        String smbd =
                host.servers("a").server(host.group, "smb").file("pid/smbd.pid").toString();
        String first = run("cat", smbd);
        assertThat(host.smb("two", "mistyped%secret", "ls")).contains("NT_STATUS_LOGON_FAILURE");

        adapter("a").apply(host.smbServer(closed, smb("one", 1, "one")), call());
        assertThat(host.smb("one", "mistyped%secret", "get hello -")).contains("hello from one");

        adapter("a").apply(host.smbServer(closed), call());
        until(() -> host.smb("two", "mistyped%secret", "ls").contains("NT_STATUS_LOGON_FAILURE"));
        assertThat(run("cat", smbd)).as("the server's process").isEqualTo(first);
    }

    @Test
    void reportsAServerFromBeforeRelease040() throws Exception {
        Share share = new Share("two", Share.Protocol.SMB, "tank", "two", false, false, List.of(), 2, Map.of());
        adapter("a").apply(host.smbServer(share), call());
        ServerFindings findings = new ServerFindings(host.servers("a"));
        GroupDefinition group = Samples.group(host.group, share);
        assertThat(findings.of(group, host.mounts())).extracting(Reason::code).doesNotContain("CODE-REPLACED");

        Files.delete(running().resolve("unproved"));
        assertThat(findings.of(group, host.mounts()))
                .extracting(Reason::text)
                .anyMatch(
                        text -> text.contains("before 0.4.0 started these servers of group " + host.group + ": smb."));
    }

    @Test
    void theLogonSettingsOfAnEarlierReleaseAreNoFault() throws Exception {
        Share closed = new Share("two", Share.Protocol.SMB, "tank", "two", false, false, List.of(), 2, Map.of());
        adapter("a").apply(host.smbServer(closed), call());
        sh("sed -i 's/= SMB2_02/= SMB2/; s/guest = Never/guest = Bad User/' a/servers/*/smb/smb.conf*");
        assertThat(holds(adapter("a"), host.smbServer(closed))).isTrue();
    }
}
