package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.UserModeLinux;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/**
 * Runs the adapter tests that cannot share the host's kernel. Sets up a DRBD pair, powers off a and runs the tests on
 * b.
 */
@LongTest
class KernelContractsIT extends Scenario {
    private static final List<String> TESTS = Machines.ZFS.isPresent()
            ? List.of("volume.sendreceive.ZfsSnapshotsTest")
            : List.of(
                    "volume.drbd.DrbdPrimaryTest",
                    "share.nfs.KernelNfsServerTest",
                    "share.nfs.KernelNfsAccessTest",
                    "share.nfs.KernelNfsImportTest",
                    "share.nfs.KernelNfsLeaseTest",
                    "iscsi.KernelIscsiServerTest",
                    "replaced.ReplacedLioLunTest");

    @Test
    void allRunAndPass() {
        create(ManualDrbd.onDisks(64).tools("exportfs"));
        a.cutPower();
        assertPass(b, TESTS);
    }

    /** @param tests class names below {@code sfo.ops} */
    static void assertPass(Node machine, List<String> tests) {
        List<String> argv = Machines.java(
                UserModeLinux.TARGET + "/lib/*:" + UserModeLinux.TARGET + "/../../ops-adapters/target/test-classes");
        // The tests export their temporary directories, which must therefore be on a disk.
        argv.addAll(List.of(
                "-Dsfo.testbed=true",
                "-Djava.io.tmpdir=" + machine.data(),
                "org.junit.platform.console.ConsoleLauncher"));
        argv.addAll(List.of("execute", "--disable-banner", "--disable-ansi-colors", "--fail-if-no-tests"));
        tests.forEach(test -> argv.add("--select-class=sfo.ops." + test));

        Exec.Output report = machine.exec(Duration.ofMinutes(23), argv, "");

        assertThat(report.exit()).as("%s", report).isZero();
        assertThat(report.out()).contains(" 0 containers skipped", " 0 tests skipped", " 0 tests aborted");
    }
}
