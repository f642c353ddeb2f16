package sfo.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.harness.JournalWriter;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Checks that the journal stays intact and keeps every acknowledged event when its writer is killed or loses power. */
@Tag("I3")
class JournalKillIT extends Scenario {
    @Test
    @LongTest
    void survivesAKill(@TempDir Path data) throws Exception {
        // Kill through the ProcessHandle, because Process.destroyForcibly would also close the output stream.
        writeAndInterrupt(12, data, () -> Shell.LOCAL, ProcessHandle::destroyForcibly);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @HostTest
    void survivesAPowerCutThatLosesUnflushedWrites(boolean javaLibrary) throws Exception {
        create(localServers().disks(64));
        Supplier<Shell> boot = () -> {
            a.boot();
            a.sh("d=" + a.disk().device() + "; blkid $d || mkfs.ext4 -q $d; mount --mkdir $d /run/journal");
            if (javaLibrary) {
                // Force the Java LevelDB: the native library cannot be loaded from a noexec mount.
                a.sh("mount -o remount,noexec /run/journal");
            }
            return a;
        };
        writeAndInterrupt(4, Path.of("/run/journal"), boot, writer -> a.cutPower());
    }

    private static void writeAndInterrupt(int rounds, Path data, Supplier<Shell> host, Consumer<ProcessHandle> end)
            throws Exception {
        long seed = System.nanoTime();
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
            Process writer = new ProcessBuilder(host.get().command(argv))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (BufferedReader out = writer.inputReader(StandardCharsets.UTF_8)) {
                assertThat(out.readLine()).as("seed %d, round %d", seed, round).isEqualTo("good");
                assertThat(Integer.parseInt(out.readLine()))
                        .as("seed %d, events that survived round %d", seed, round - 1)
                        .isGreaterThanOrEqualTo(acknowledged);
                int events = 1 + random.nextInt(400);
                acknowledged = 0;
                while (acknowledged < events) {
                    acknowledged = 1 + Integer.parseInt(out.readLine());
                }
                end.accept(writer.toHandle());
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
