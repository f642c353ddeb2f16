package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Programs;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;

/** Tests of adapters that need a kernel of their own, on {@code b}, whose peer has lost its power. */
final class ContractStory {
    private static final List<String> TESTS = List.of(
            "sfo.ops.volume.drbd.DrbdPrimaryTest",
            "sfo.ops.share.nfs.KernelNfsServerTest",
            "sfo.ops.share.nfs.KernelNfsImportTest",
            "sfo.ops.share.nfs.KernelNfsLeaseTest",
            "sfo.ops.iscsi.KernelIscsiServerTest",
            "sfo.ops.restore.ReplacedLioLunTest");

    private static final List<String> OF_ZFS = List.of("sfo.ops.volume.snapshot.ZfsSnapshotsTest");

    private final VmLab lab;

    ContractStory(VmLab lab) {
        this.lab = lab;
    }

    Report tell() throws IOException {
        lab.boot(Lab.APPLIANCES);
        lab.connectDrbd();
        lab.cutPower("a");
        long begun = System.nanoTime();
        Path built = VmLab.classes().resolveSibling("");
        String path = Programs.classPath() + ":" + built.resolve("lib/*") + ":"
                + built.resolve("../../ops-adapters/target/test-classes");
        String said = lab.shown(
                "b",
                // what it writes is on a disk, which can be exported
                "timeout 3000 java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Dsfo.testbed=true -Djava.io.tmpdir="
                        + lab.folder().resolve("b/data") + " -cp '" + path
                        + "' org.junit.platform.console.ConsoleLauncher execute --disable-banner --details=testfeed"
                        + " --disable-ansi-colors --fail-if-no-tests --select-class="
                        + String.join(" --select-class=", lab.hasZfs() ? OF_ZFS : TESTS) + " 2>&1; echo exit $?");
        for (String expected : List.of(" 0 containers skipped", " 0 tests skipped", " 0 tests aborted", "exit 0")) {
            if (!said.contains(expected)) {
                throw new IOException("not every test ran, and well: expected \"" + expected + "\" above");
            }
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
        return new Report(Scenario.contract, 0, List.of(), List.of(), Map.of("tests", millis));
    }
}
