package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static sfo.it.cluster.Shell.LOCAL;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.cluster.installed.Distribution;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The contents of the arm64 package, on Debian's arm64 Java and C library under qemu-user. */
@HostTest
@LongTest
class Arm64IT extends Scenario {
    private static final String PACKAGE = Distribution.ARM64_PACKAGE.toString();
    private static final Path UNPACKED = Distribution.ARM64_PACKAGE.resolveSibling("unpacked-arm64");
    private static final Path JARS = UNPACKED.resolve("usr/lib/sfo/lib");
    private static final Path C_CODE = UNPACKED.resolve("sfo/ops/server/arm64");

    private final Path root = Distribution.arm64Root();

    @BeforeAll
    static void unpack() {
        assumeThat(Exec.find("qemu-aarch64")).as("qemu-user").isPresent();
        assumeThat(Distribution.ARM64_PACKAGE)
                .as("the package; add -Pdist -Ddist.arch=arm64 to build it")
                .exists();
        LOCAL.output("sh", "-ec", """
                rm -rf "$1"; dpkg-deb --extract "$0" "$1"; cd "$1"
                unzip -q usr/lib/sfo/lib/ops-adapters-*.jar 'sfo/ops/server/arm64/*'
                chmod -R +x sfo
                """, PACKAGE, UNPACKED.toString());
    }

    @Test
    void aWitnessVotesInAnAutomaticFailover() {
        serve(localServers().automatic().beforeStart(site -> useArm64(site.node("w"))));
        assertRunsOn("AArch64", cluster.node("w"));
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();

        a.cutPower();

        b.sfo.awaitServing();
        writer.awaitWrite();
        writer.assertNothingLost();
        assertThat(b.sfo.history().toString()).contains("automatic failover", "b, w received no heartbeat");
    }

    @Test
    void aMemberTakesItsJournalToArm64AndBack() {
        serve(simulatedHosts());
        embedded().write("before");
        a.sfo.whenReady("move demo --to b");
        cluster.awaitReady(b);
        // Stop a, so that b can get its state only from its own journal.
        a.stopAgent();
        // A restart converts the log to a compressed table.
        restartOn("X86-64");

        useArm64(b);
        restartOn("AArch64");
        a.start();
        cluster.awaitReady(b);
        b.sfo.whenReady("move demo --to a");
        embedded().assertServes(a, "before");
        b.sfo.awaitState("STANDING_BY");
        a.stopAgent();

        b.agent.useCurrentBuild();
        restartOn("X86-64");
        a.start();
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        embedded().assertServes(b, "before");
    }

    @Test
    void thePackageNamesItsArchitectureAndCLibrary() {
        assertThat(LOCAL.output("dpkg-deb", "--field", PACKAGE, "Architecture", "Depends"))
                .contains("Architecture: arm64")
                .containsPattern("libc6 \\(>= 2\\.\\d+\\)");
    }

    @Test
    void theCCodeRunsAndIsAlignedForLargePages(@TempDir Path directory) throws IOException {
        try (Stream<Path> files = Files.list(C_CODE)) {
            assertThat(files).isNotEmpty().allSatisfy(file -> {
                assertAlignedForLargePages(file);
                if (file.toString().endsWith(".so")) {
                    assertThat(emulate("", "-E", "LD_PRELOAD=" + file, root + "/bin/true")
                                    .err())
                            .isEmpty();
                }
            });
        }
        String systemCalls = emulate(
                        "",
                        "-strace",
                        "-E",
                        "LD_PRELOAD=" + C_CODE.resolve("sync-changes.so"),
                        root + "/bin/mkdir",
                        directory + "/new")
                .err();
        assertThat(systemCalls).containsSubsequence("mkdirat(", "fsync(");
        // The second request must fail, because a directory cannot be opened for writing.
        String replies = emulate("c" + directory + "/probe\0o" + directory + "\0", C_CODE + "/volume-probe")
                .out();
        assertThat(replies.lines().map(line -> line.charAt(0))).containsExactly('+', '-');
    }

    private static void assertAlignedForLargePages(Path file) {
        assertThat(LOCAL.output("readelf", "--wide", "--segments", file.toString())
                        .lines()
                        .filter(line -> line.contains(" LOAD ")))
                .isNotEmpty()
                .allMatch(segment -> segment.endsWith("0x10000"));
    }

    private Exec.Output emulate(String input, String... arguments) {
        List<String> argv = new ArrayList<>(List.of("qemu-aarch64", "-L", root.toString()));
        argv.addAll(List.of(arguments));
        Exec.Output output = LOCAL.exec(Wait.LIMIT, argv, input);
        assertThat(output.ok()).as("%s: %s", argv, output).isTrue();
        return output;
    }

    private void useArm64(Node node) {
        node.agent.useInstallation(root.resolve("emulated"), JARS);
    }

    private void restartOn(String machine) {
        JsonNode claim = b.sfo.await("the group is known", Status::knowsGroup).claim();
        List<String> operations = b.sfo.history().findValuesAsText("started");
        b.killAgent();
        b.start();
        b.sfo.awaitClaim(claim);
        assertRunsOn(machine, b);
        assertThat(operations).isNotEmpty().isSubsetOf(b.sfo.history().findValuesAsText("started"));
        assertThat(b.data().resolve("journal.repaired")).doesNotExist();
    }

    private static void assertRunsOn(String machine, Node node) {
        String library = node.data() + "/native/libleveldbjni.so";
        assertThat(LOCAL.output("readelf", "--file-header", library)).contains(machine);
        assertThat(LOCAL.output("cat", "/proc/" + node.local().pid() + "/maps")).contains(library);
    }
}
