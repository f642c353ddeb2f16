package sfo.agent.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

class LauncherTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"1.8.0_402", "17.0.17", "24"})
    void anOlderJavaIsNamed(String version) throws Exception {
        Exec.Output output = statusOn(version);

        assertThat(output.exit()).isEqualTo(2);
        assertThat(output.out()).isEmpty();
        assertThat(output.err()).contains("is Java " + version + ": expected Java 25 or later");
    }

    @Test
    void aLaterJavaIsStarted() throws Exception {
        assertThat(statusOn("26-ea").out()).endsWith("Client status\n");
    }

    /** Runs an installed launcher with a Java that prints its arguments. */
    private Exec.Output statusOn(String version) throws Exception {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        Files.createDirectory(directory.resolve("lib"));
        Files.copy(Path.of("bin/sfo"), bin.resolve("sfo"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createSymbolicLink(bin.resolve("java"), Path.of("/bin/echo"));
        Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"" + version + "\"\nOS_NAME=\"Linux\"\n");
        return new Exec()
                .run(
                        Call.within(Duration.ofSeconds(30)),
                        "env",
                        "JAVA_HOME=" + directory,
                        "sh",
                        bin + "/sfo",
                        "status");
    }
}
