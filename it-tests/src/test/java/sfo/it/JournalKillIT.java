package sfo.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.lab.NamespaceLab;
import sfo.it.harness.ForgetfulDisk;
import sfo.it.harness.JournalWriter;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** What was written ahead is there, whatever its writer dies of. */
@Tag("I3")
@Timeout(240)
class JournalKillIT {
    /** Where a journal is written, and what ends that. */
    private interface Place {
        /** The argv that runs this one there. */
        List<String> start(List<String> argv) throws Exception;

        void end(Process writer) throws Exception;
    }

    /** A kill is no damage: else every killed agent would ask for attention. */
    @Test
    void aKilledWriterLeavesAGoodJournalWithEveryAcknowledgedEvent(@TempDir Path data) throws Exception {
        play(12, data, new Place() {
            @Override
            public List<String> start(List<String> argv) {
                return argv;
            }

            @Override
            public void end(Process writer) {
                writer.toHandle().destroyForcibly(); // what it had said can be read to the end
            }
        });
    }

    @Test
    @HostTest
    void soDoesOneThatLosesItsPowerOnADiskThatForgetsWhatWasNotFlushed() throws Exception {
        Labs.assumePossible("nbdkit", "nbdfuse");
        try (NamespaceLab lab = NamespaceLab.make(false)) {
            ForgetfulDisk disk = new ForgetfulDisk(lab, "a", "journal", 64L << 20);
            String mount = "blkid " + disk.device() + " || mkfs.ext4 -q " + disk.device()
                    + "; mkdir /run/journal && mount " + disk.device() + " /run/journal";
            play(4, Path.of("/run/journal"), new Place() {
                @Override
                public List<String> start(List<String> argv) throws Exception {
                    lab.boot("a");
                    disk.attach();
                    List<String> mounted = lab.inside("a", List.of("sh", "-c", mount));
                    new Exec().need(Call.within(Duration.ofSeconds(20)), mounted, "");
                    return lab.inside("a", argv);
                }

                @Override
                public void end(Process writer) throws Exception {
                    lab.cutPower("a");
                }
            });
        }
    }

    private static void play(int rounds, Path data, Place place) throws Exception {
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        int acknowledged = 0;
        for (int round = 0; round <= rounds; round++) {
            List<String> argv = List.of(
                    ProcessHandle.current().info().command().orElse("java"),
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-cp",
                    System.getProperty("java.class.path", ""),
                    JournalWriter.class.getName(),
                    data.toString(),
                    String.valueOf(round));
            Process writer = new ProcessBuilder(place.start(argv))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (BufferedReader out =
                    new BufferedReader(new InputStreamReader(writer.getInputStream(), StandardCharsets.UTF_8))) {
                assertThat(out.readLine()).as("seed %d, round %d", seed, round).isEqualTo("good");
                assertThat(Integer.parseInt(out.readLine()))
                        .as("seed %d, events that are there after round %d", seed, round - 1)
                        .isGreaterThanOrEqualTo(acknowledged);
                int events = 1 + random.nextInt(400);
                acknowledged = 0;
                while (acknowledged < events) {
                    acknowledged = 1 + Integer.parseInt(out.readLine());
                }
                place.end(writer);
                for (String more = out.readLine(); more != null; more = out.readLine()) {
                    acknowledged = 1 + Integer.parseInt(more);
                }
            } finally {
                writer.destroyForcibly();
                assertThat(writer.waitFor(20, TimeUnit.SECONDS)).isTrue();
            }
        }
    }
}
