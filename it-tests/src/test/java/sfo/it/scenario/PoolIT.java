package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.LabStories.assertNothingLost;
import static sfo.it.scenario.LabStories.awaitMore;
import static sfo.it.scenario.LabStories.smb;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A ZFS pool on a real mirror, each appliance with a real ZFS of its own: zfs-fuse, as a host's service. */
@Timeout(300)
@HostTest
class PoolIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String POOL = "demo.tank";
    private static final String ROOT = "/srv/sfo/demo/tank";

    private final Exec exec = new Exec();
    private NamespaceLab lab;
    private Sfo sfo;

    @BeforeEach
    void bothAreUp() throws Exception {
        Labs.assumePossible("zfs-fuse", "zpool", "zfs", "zdb");
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            powerOn(appliance);
        }
        sfo.createGroup(LIMIT);
    }

    @AfterEach
    void end() {
        if (lab != null) {
            lab.close();
            assertThat(lab.folder()).doesNotExist();
        }
    }

    /** With its ZFS, which starts at boot and finds no pool to import. */
    private void powerOn(String appliance) throws Exception {
        lab.boot(appliance);
        Labs.startZfs(lab, appliance);
        lab.startAgent(appliance);
    }

    private String inside(String appliance, String... argv) throws Exception {
        return exec.need(Call.within(Duration.ofSeconds(20)), lab.inside(appliance, List.of(argv)), "");
    }

    private void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    @Test
    @LongTest
    void aPoolIsTakenOverAfterAPowerCutAndGivenBackWithEverythingInIt() throws Exception {
        onA("cdp create demo/tank --size 128M --fs zfs");
        onA("share create demo s --smb --guest --volume tank");
        sfo.awaitMirrors("a", "b", LIMIT);
        assertThat(inside("b", "zpool", "list", "-H", "-o", "name")).doesNotContain(POOL);
        inside("a", "zfs", "create", "-o", "compression=gzip", POOL + "/home");
        inside("a", "dd", "if=/dev/zero", "of=" + ROOT + "/home/zeros", "bs=64k", "count=16", "conv=fsync");
        NavigableMap<String, NavigableSet<String>> before = lab.dump("b");

        try (Workload onA = smb(lab)) {
            onA.start();
            awaitMore(onA, 5);
            Exec.Output grow = lab.sfo("a", LIMIT, List.of("cdp", "grow", "tank", "--size", "256M", "-y", "--json"));
            assertThat(grow.exit()).as("%s", grow).isEqualTo(5);
            assertThat(grow.out()).contains("next imported");
            lab.cutPower("a");
            sfo.must("b", "failover", Lab.GROUP, "--reason", "a lost its power");
            awaitMore(onA, 3);
            assertNothingLost(onA);
        }
        assertThat(Long.parseLong(inside("b", "zfs", "get", "-Hpo", "value", "available", POOL)
                        .strip()))
                .isGreaterThan(128L << 20);
        assertThat(inside("b", "stat", "-c", "%s", ROOT + "/home/zeros").strip())
                .isEqualTo("1048576");
        assertThat(inside("b", "zfs", "get", "-H", "-o", "value", "compression", POOL + "/home")
                        .strip())
                .isEqualTo("gzip");

        try (Workload onB = smb(lab)) {
            onB.start();
            awaitMore(onB, 3);
            inside("b", "zfs", "create", POOL + "/made-on-b");
            powerOn("a");
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            sfo.must("b", "undo", Lab.GROUP);
            awaitMore(onB, 3);
            sfo.awaitMirrors("a", "b", LIMIT);
            assertNothingLost(onB);
        }
        assertThat(inside("a", "zfs", "list", "-H", "-o", "name,mounted", "-r", POOL))
                .isEqualTo(POOL + "\tyes\n" + POOL + "/home\tyes\n" + POOL + "/made-on-b\tyes\n");
        assertThat(inside("b", "zpool", "list", "-H", "-o", "name")).doesNotContain(POOL);
        assertThat(HostDump.differences(before, lab.dump("b"))).isEmpty();
    }

    @Test
    @LongTest
    void aMemberWhoseZfsDoesNotAnswerIsNamedBeforeItIsNeeded() throws Exception {
        onA("cdp create demo/tank --size 64M --fs zfs");
        sfo.awaitMirrors("a", "b", LIMIT);
        inside("b", "pkill", "-9", "-x", "zfs-fuse");
        Exec.Output check = lab.sfo("b", LIMIT, List.of("check", Lab.GROUP));
        assertThat((check.out() + check.err()).replaceAll("\\s+", " "))
                .contains("ADAPTER-LACKS", "a working ZFS", "service zfs-fuse start");
    }
}
