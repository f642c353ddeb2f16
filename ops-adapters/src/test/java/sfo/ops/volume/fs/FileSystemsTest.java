package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

class FileSystemsTest {
    private static final String RACE = "ERROR: cannot check mount status of tank.img: No such device or address";

    @TempDir
    Path dir;

    private void runMkfsThatFails(int times, String error) throws HostException {
        String script = "echo >>\"$0/runs\"; [ $(wc -l <\"$0/runs\") -gt $1 ] || { echo \"$2\" >&2; exit 1; }";
        FileSystems.runMkfs(
                new Exec(),
                List.of("sh", "-c", script, dir.toString(), String.valueOf(times), error),
                Call.within(Duration.ofSeconds(times > 10 ? 1 : 60)));
    }

    @Test
    void repeatsMkfsAfterAnotherLoopDeviceWasDetached() throws Exception {
        runMkfsThatFails(8, RACE);
        assertThat(Files.readAllLines(dir.resolve("runs"))).hasSize(9);
    }

    @Test
    void reportsALastingFailure() {
        assertThatThrownBy(() -> runMkfsThatFails(100, RACE)).isInstanceOf(HostException.class);
    }

    @Test
    void doesNotRepeatAfterAnyOtherError() {
        assertThatThrownBy(() -> runMkfsThatFails(1, "ERROR: tank.img is mounted"))
                .isInstanceOf(HostException.class);
    }
}
