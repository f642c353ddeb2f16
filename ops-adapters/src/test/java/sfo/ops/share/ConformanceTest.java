package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.ops.Sandbox;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Every test in Samba's and libiscsi's suites that passes on a plain server with the same features must also pass on a
 * group's server.
 */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@LongTest
@HostTest
class ConformanceTest extends Sandbox {
    /**
     * These measure, scan, or hold a file until they are interrupted. The last two wait forever, on plain Samba too,
     * unless the server has a module for tests or notifications are off.
     */
    private static final Set<String> NOT_TESTS = Set.of(
            "bench",
            "scan",
            "maxfid",
            "hold-oplock",
            "hold-sharemode",
            "check-sharemode",
            "aio_delay",
            "change_notify_disabled");

    /** These fail at random on Samba 4.17, as often on a plain server as on a group's, so one run compares nothing. */
    private static final Set<String> RANDOM = Set.of("multichannel.bugs.bug_15346", "notify.valid-req");

    private static final String IQN = IscsiTarget.iqn("g1", "vm");
    private static final long LUN_BYTES = 64L << 20;

    static List<String> smbSuites() {
        require("smbd", "smbtorture");
        List<String> suites = run("smbtorture", "--list")
                .lines()
                .filter(test -> test.startsWith("smb2."))
                .map(test -> test.split("\\.", 3)[1])
                .filter(suite -> !NOT_TESTS.contains(suite))
                .distinct()
                .toList();
        assertThat(suites).contains("session", "lease", "replay");
        return suites;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("smbSuites")
    void smbtortureFindsNothingWorseThanOnPlainSamba(String suite) throws Exception {
        compare("smb2." + suite, 0, () -> torture(suite, true), () -> torture(suite, false));
    }

    @Test
    void iscsiTestCuFindsNothingWorseThanOnPlainTgt() throws Exception {
        require("tgtd", "iscsi-test-cu");
        compare("iscsi-test-cu", 150, () -> testCu(true), () -> testCu(false));
    }

    /** Runs the suite against both servers concurrently, because it spends most of its time waiting. */
    private static void compare(String suite, int least, Callable<Set<String>> onPlain, Callable<Set<String>> onOurs)
            throws Exception {
        FutureTask<Set<String>> plain = new FutureTask<>(onPlain);
        new Thread(plain).start();
        Set<String> ours = onOurs.call();
        Set<String> worse = new TreeSet<>(plain.get());
        System.out.printf("%s: %d tests pass on the plain server, %d on ours%n", suite, worse.size(), ours.size());
        assertThat(worse.size()).isGreaterThanOrEqualTo(least);
        worse.removeAll(ours);

        assertThat(worse).isEmpty();
    }

    private Set<String> torture(String suite, boolean plain) throws Exception {
        ServerHost host = new ServerHost(plain ? "p" : "", this);
        Path volume = host.volume;
        Files.createDirectory(volume.resolve("data"));
        GroupServers servers = host.servers("a");
        Map<String, String> features = Map.of("vfs objects", "acl_xattr streams_xattr");
        if (plain) {
            startPlainSamba(servers, servers.server(host.group, "smb"), volume, features);
        } else {
            host.serveSmb(
                    ServerSettings.DEFAULT,
                    List.of(new Share("s", Share.Protocol.SMB, "tank", "data", false, false, List.of(), 1, features)));
        }
        host.open();
        sh(
                "printf 'secret\\nsecret\\n' | smbpasswd -c $0 -s -a root",
                servers.server(host.group, "smb").file("smb.conf"));
        List<String> smbtorture =
                List.of("smbtorture", "-s/dev/null", "--basedir=" + volume, "--seed=1", "-Uroot%secret");
        String report = attempt(in(host.client), smbtorture, "//" + ADDRESS + "/s", "smb2." + suite)
                .out();
        assertThat(report).as("the report of %s", suite).containsPattern("(?m)^(success|failure|skip|error): ");
        return Pattern.compile("(?m)^success: (.*)$")
                .matcher(report)
                .results()
                .map(test -> suite + "." + test.group(1))
                .filter(test -> !RANDOM.contains(test))
                .collect(Collectors.toSet());
    }

    private static void startPlainSamba(GroupServers servers, Server server, Path volume, Map<String, String> features)
            throws Exception {
        Files.createDirectories(server.folder());
        // Like a group without a guest share, it keeps anonymous clients from IPC$, which session.reauth7 needs.
        StringBuilder config = new StringBuilder("[global]\nsmb ports = 445\nrestrict anonymous = 2\n");
        for (String key :
                List.of("private dir", "state directory", "lock directory", "cache directory", "pid directory")) {
            config.append(key + " = " + server.folder() + "\n");
        }
        config.append("ncalrpc dir = " + server.file("ncalrpc") + "\nlog file = " + server.file("smbd.log") + "\n");
        config.append("[s]\npath = " + volume + "/data\nread only = no\n");
        features.forEach((key, value) -> config.append(key + " = " + value + "\n"));
        Path file = Files.writeString(server.file("smb.conf"), config);
        servers.start(
                server,
                List.of("smbd", "--foreground", "--no-process-group", "--configfile=" + file),
                List.of(volume),
                call());
        servers.awaitListening(server, 445, call());
    }

    private Set<String> testCu(boolean plain) throws Exception {
        ServerHost host = new ServerHost(plain ? "p" : "", this);
        Path volume = host.volume;

        sparseFile(volume.resolve("lun"), LUN_BYTES);
        GroupServers servers = host.servers("run");
        if (plain) {
            startPlainTgt(host, servers, volume);
        } else {
            Lun lun = new Lun(1, "tank", "lun", LUN_BYTES, "5e71a1f1");
            IscsiTarget target = new IscsiTarget("vm", IQN, 1, List.of(lun), List.of(), List.of());
            new IscsiServerAdapter(servers).apply(host.iscsiServer(target), call());
        }
        host.open();
        Set<String> passed = new TreeSet<>();
        // Run each suite in a separate process, because some suites leave iscsi-test-cu with a wrong value for the
        // LUN's size.
        for (String suite : host.client("iscsi-test-cu", "--list")
                .out()
                .lines()
                .filter(name -> name.matches("ALL\\.\\w+"))
                .toList()) {
            String report = host.client(
                            "iscsi-test-cu", "--dataloss", "--test=" + suite, "iscsi://" + ADDRESS + "/" + IQN + "/1")
                    .out();
            for (String test : report.split("\n  Test: ")) {
                if (Pattern.compile("(?m)(^|\\.\\.\\.)passed").matcher(test).find()) {
                    passed.add(suite + "." + test.split(" ")[0]);
                }
            }
        }
        return passed;
    }

    private static void startPlainTgt(ServerHost host, GroupServers servers, Path volume) throws Exception {
        Server server = servers.server(host.group, "iscsi");
        String socket = "TGT_IPC_SOCKET=" + server.file("control");
        servers.start(server, List.of("env", socket, "tgtd", "--foreground"), List.of(volume), call());
        servers.awaitListening(server, 3260, call());
        for (String request : List.of(
                "--op new --mode target -T " + IQN,
                "--op new --mode logicalunit --lun 1 -b " + volume.resolve("lun"),
                "--op bind --mode target -I ALL")) {
            EXEC.need(call(), ("env " + socket + " tgtadm --lld iscsi --tid 1 " + request).split(" "));
        }
    }
}
