package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

@HostTest
class AuditLogOnHostTest extends Sandbox {
    private static final String ANN = "daemon%secret";
    private static final String BOB = "bin%secret";

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbcacls");
    private final GroupServers servers = host.servers("a");
    private final SmbServerAdapter smb = new SmbServerAdapter(EXEC, servers);

    private void serve(Map<String, String> options) throws HostException {
        host.open();
        sh("cd $0; umask 0; mkdir -p docs other", host.volume);
        List<Share> shares = List.of(
                new Share("docs", Share.Protocol.SMB, "tank", "docs", false, false, List.of(), 1, options),
                new Share("other", Share.Protocol.SMB, "tank", "other", false, false, List.of(), 2, Map.of()));
        smb.apply(
                new SmbServer(
                        host.group,
                        shares,
                        host.mounts(),
                        host.state(),
                        Optional.empty(),
                        Optional.of(ServerSettings.DEFAULT),
                        List.of()),
                call());
        for (String user : List.of("daemon", "bin")) {
            new SmbPasswords(EXEC, servers).set(host.group, Path.of(host.state()), user, "secret", call());
        }
    }

    private List<AuditEvent> read() throws HostException {
        return new AuditLog(Path.of(host.state()), host.mounts())
                .read(new AuditEvent.Query("", "", Optional.empty(), 100), call());
    }

    private List<String> events() throws HostException {
        return read().stream()
                .map(e -> String.join(" ", e.user(), e.address(), e.action().name(), e.path(), e.detail())
                        .strip())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"comment, none", "force user, root", "recycle, 30"})
    void recordsWhoDeletedRenamedOrChangedRights(String option, String value) throws Exception {
        Instant begin = Instant.now();
        serve(Map.of("audit", "yes", option, value));
        assertThat(host.smb("docs", ANN, "mkdir für; put /etc/hostname für/offer; get für/offer /dev/null"))
                .doesNotContain("NT_STATUS");
        assertThat(host.smb("other", ANN, "put /etc/hostname x; del x")).doesNotContain("NT_STATUS");
        assertThat(events()).isEmpty();

        String share = "//" + ServerHost.ADDRESS + "/docs";
        assertThat(host.client("smbcacls", "-s/dev/null", "-U", ANN, share, "für", "-a", "ACL:S-1-1-0:ALLOWED/0/FULL")
                        .ok())
                .isTrue();
        sh("chmod -R a+rwX $0/docs/für", host.volume);
        assertThat(host.smb("docs", ANN, "rename für/offer für/bid")).doesNotContain("NT_STATUS");
        assertThat(host.smb("docs", BOB, "del für/bid")).doesNotContain("NT_STATUS");

        assertThat(events())
                .containsExactly(
                        "daemon 10.98.7.1 RIGHTS tank/docs/für",
                        "daemon 10.98.7.1 RENAME tank/docs/für/offer tank/docs/für/bid",
                        "bin 10.98.7.1 DELETE tank/docs/für/bid");
        assertThat(read()).allSatisfy(event -> assertThat(event.time()).isBetween(begin, Instant.now()));
    }

    @Test
    void recordsFailedLogonsWithoutTheOptionButNotTheAgentsProbes() throws Exception {
        serve(Map.of());
        smb.inspect(host.smbServer(), call());
        host.smb("docs", ANN, "ls");
        host.smb("docs", "daemon%wrong", "ls");
        host.smb("docs", "x\"\n{y%wrong", "ls");

        assertThat(events())
                .containsExactly(
                        "daemon 10.98.7.1 FAILED_LOGON  NT_STATUS_WRONG_PASSWORD",
                        "x\"\n{y 10.98.7.1 FAILED_LOGON  NT_STATUS_NO_SUCH_USER");
    }

    @Test
    void aNameCannotForgeAnEntry() throws Exception {
        serve(Map.of("audit", "yes"));
        String name = "a|b\n2020-01-01T00:00:00.000000+00:00 h smbd[1]: |unlinkat|ok|c" + "x".repeat(150);
        String folders = ("d".repeat(250) + "/").repeat(15);
        sh("cd $0/docs; umask 0; mkdir -p $2; touch \"$2$1\"", host.volume, name, folders);

        assertThat(host.smb("docs", ANN, "cd " + folders + "; del *; mkdir x; rename x y"))
                .doesNotContain("NT_STATUS");

        String folder = "tank/docs/" + folders;
        assertThat(events())
                .containsExactly(
                        "daemon 10.98.7.1 DELETE " + folder + name,
                        "daemon 10.98.7.1 RENAME " + folder + "x " + folder + "y");
    }

    @Test
    void theOptionAppliesToARunningServer() throws Exception {
        serve(Map.of());
        List<String> before = host.processes();
        serve(Map.of("audit", "yes"));
        host.smb("docs", ANN, "mkdir x; rmdir x");

        assertThat(events()).containsExactly("daemon 10.98.7.1 DELETE tank/docs/x");
        assertThat(host.processes()).containsAnyElementsOf(before);
    }

    @Test
    void aFullLogReplacesTheOlderOne() throws Exception {
        serve(Map.of("audit", "yes"));
        Path log = Path.of(host.state(), "audit/changes");
        host.smb("docs", ANN, "mkdir x; rmdir x");
        sh("yes \"$(cat $0)\" | head -n 300000 >filler; cat filler >>$0; echo older >$0.old", log);

        host.smb("docs", BOB, "mkdir y; rmdir y;".repeat(150));

        assertThat(Files.size(log)).isLessThan(1 << 20);
        assertThat(Files.size(Path.of(log + ".old"))).isGreaterThan(32 << 20);
        assertThat(events()).hasSize(100).containsOnly("bin 10.98.7.1 DELETE tank/docs/y");
    }

    @Test
    void noClientWaitsForTheLogAndTheVolumeProbeFlushesIt() throws Exception {
        SimulatedDisk disk = simulatedDisk(64L << 20);
        String device = disk.attachDevice(argv -> argv);
        mkfs("ext4", device);
        sh("mount -o noatime,commit=300,noinit_itable $0 $1", device, host.volume);
        atEnd(() -> run("umount", "--lazy", host.volume));
        atEnd(host::killServers);
        serve(Map.of("audit", "yes"));
        sh("cd $0/docs; touch $(seq 50); sync -f .", host.volume);

        long before = disk.flushes();
        assertThat(host.smb("docs", ANN, "del *")).doesNotContain("NT_STATUS");
        // Each deletion commits the journal once, with two flushes.
        assertThat(disk.flushes() - before).isBetween(100L, 110L);

        sh("printf 'w0%s\\0' $1/progress | $0", Bundled.VOLUME_PROBE.path(), host.state());
        disk.copyFlushed(dir.resolve("copy.img"));
        sh("mount --mkdir -o loop copy.img copy");
        assertThat(new AuditLog(dir.resolve("copy/.sfo"), host.mounts())
                        .read(new AuditEvent.Query("", "", Optional.empty(), 100), call()))
                .hasSize(50);
    }

    @Test
    void sharesAreServedIfTheLogCannotBeCreated() throws Exception {
        sh("mkdir -p $0; touch $0/audit", host.state());
        serve(Map.of("audit", "yes"));

        assertThat(host.smb("docs", ANN, "mkdir x; rmdir x")).doesNotContain("NT_STATUS");
    }

    @Test
    void aFullVolumeKeepsNobodyFromDeleting() throws Exception {
        sh("mount -t tmpfs -o size=8m full $0", host.volume);
        atEnd(() -> run("umount", "--lazy", host.volume));
        serve(Map.of("audit", "yes"));
        sh("cd $0/docs; umask 0; touch empty; head -c 1M /dev/zero >large; cat /dev/zero >rest || :", host.volume);

        assertThat(host.smb("docs", ANN, "del empty; del large; del rest")).doesNotContain("NT_STATUS");

        assertThat(events()).contains("daemon 10.98.7.1 DELETE tank/docs/rest");
    }
}
