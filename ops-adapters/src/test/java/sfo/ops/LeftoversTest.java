package sfo.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import sfo.testing.HostTest;

@HostTest
class LeftoversTest extends Sandbox {
    private static final String CHILD = "sh -c 'echo started; cat' \"$ENDED\"; exit $?";

    @Test
    void killsItsOwnProcessesButNotTheChildOfAnotherTestsScript() throws Exception {
        Path ended = Leftovers.newDirectory();
        atEnd(() -> Leftovers.remove(ended));
        Process own = spawn("env", "ENDED=" + ended, "sh", "-c", CHILD, ended);
        Process other = spawn("env", "ENDED=" + ended, "sh", "-c", CHILD, dir);
        assertThat(own.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("started");
        assertThat(other.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("started");

        Leftovers.remove(ended);

        own.getOutputStream().close();
        other.getOutputStream().close();
        assertThat(own.waitFor()).isNotZero();
        assertThat(other.waitFor()).isZero();
    }
}
