package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.health.ProbeProcess.Request;
import sfo.testing.HostTest;

@HostTest
class ProbeProcessTest extends Sandbox {
    private final Path pids = dir.resolve("pids");
    private final Exec recording = new Exec(argv -> Stream.concat(
                    Stream.of("sh", "-c", "echo $$ >>\"$0\"; exec \"$@\"", pids.toString()), argv.stream())
            .toList());

    private List<Long> started() throws Exception {
        return Files.readAllLines(pids).stream().map(Long::valueOf).toList();
    }

    @Test
    void allProbesOfAVolumeShareOneProcessThatDoesNotKeepItBusy() throws Exception {
        Path point = mountNew("mnt", "ext4", 32);
        Files.createDirectory(point.resolve(".sfo"));
        WriteProbe probe = new WriteProbe(
                recording, point, List.of(Files.createDirectory(point.resolve("ä b\nc"))), Optional.empty());

        for (int round = 0; round < 10; round++) {
            probe.start(Duration.ZERO, true);
            probe.await(Duration.ofSeconds(30));
            assertThat(probe.error()).isEmpty();
            assertThat(probe.obstacle()).isEmpty();
        }

        assertThat(started()).hasSize(1);
        run("umount", point);
    }

    @Test
    void endsWhenUnusedAndStartsAgain() throws Exception {
        ProbeProcess process = new ProbeProcess(recording, Duration.ofMillis(10));
        assertThat(process.ask(Request.ACCESS, dir).error()).isEmpty();

        until(() -> ProcessHandle.of(started().get(0)).isEmpty());

        assertThat(process.ask(Request.ACCESS, dir).error()).isEmpty();
    }

    @Test
    void aProcessThatWasKilledBetweenProbesIsNoFault() throws Exception {
        ProbeProcess process = new ProbeProcess(recording, ProbeProcess.LINGER);
        for (int round = 0; round < 20; round++) {
            assertThat(process.ask(Request.ACCESS, dir).error()).isEmpty();
            ProcessHandle.of(started().get(round)).orElseThrow().destroyForcibly();
        }
    }

    @Test
    void aWriteWaitsForAFrozenFileSystem() throws Exception {
        Path point = mountNew("mnt", "ext4", 32);
        ProbeProcess process = new ProbeProcess(recording, Duration.ofMillis(1));
        run("fsfreeze", "--freeze", point);
        var write =
                CompletableFuture.supplyAsync(() -> unchecked(() -> process.ask(Request.WRITE, point.resolve("f"))));
        try {
            until(() -> Files.exists(pids) && started().stream().anyMatch(ProcFs::hasBlockedThread));
            assertThat(write).isNotDone();
        } finally {
            run("fsfreeze", "--unfreeze", point);
        }
        assertThat(write.get().error()).isEmpty();
    }

    @Test
    void ignoresATruncatedRequest() throws Exception {
        EXEC.need(call(), List.of(Bundled.VOLUME_PROBE.path()), "w" + dir.resolve("f"));

        assertThat(dir.resolve("f")).doesNotExist();
    }
}
