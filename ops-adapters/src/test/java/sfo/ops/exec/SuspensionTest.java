package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.until;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.testing.HostTest;

/**
 * Tests that a suspension is always lifted, whichever process dies. The directory "suspended" stands in for the
 * kernel's state.
 */
@Timeout(60)
@HostTest
class SuspensionTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration NEVER = Duration.ofHours(1);
    private static final String SUSPEND = "mkdir suspended";
    private static final String RESUME = "rmdir suspended && touch resumed";
    private static final String SLOW = "touch blocked; while [ -e blocked ]; do sleep 0.02; done; ";

    @TempDir
    Path directory;

    private static Suspension suspension(Path directory) {
        Exec scripts = new Exec(argv -> List.of("sh", "-c", "cd \"$0\"; " + argv.get(0), directory.toString()));
        return new Suspension(scripts, directory.resolve("record"));
    }

    private static Suspension.Commands commands(String suspend, String resume, Duration limit) {
        return new Suspension.Commands(List.of(suspend), List.of(resume), limit);
    }

    private boolean run(String suspend, String resume, Duration deadline) throws HostException {
        return suspension(directory)
                .during(commands(suspend, resume, NEVER), Call.within(deadline), () -> exists("suspended"));
    }

    private boolean exists(String name) {
        return Files.exists(directory.resolve(name));
    }

    private void awaitResumed() {
        until(() -> exists("resumed") && !exists("suspended") && !exists("record"));
    }

    @Test
    void suspendsOnlyDuringTheWork() throws Exception {
        assertThat(run(SUSPEND, RESUME, LIMIT)).isTrue();
        assertThat(directory.toFile().list()).containsExactly("resumed");
    }

    @Test
    void resumesWhenTheWorkFails() {
        HostException failure = new HostException("failed");
        assertThatThrownBy(
                        () -> suspension(directory).during(commands(SUSPEND, RESUME, NEVER), Call.within(LIMIT), () -> {
                            throw failure;
                        }))
                .isSameAs(failure);
        assertThat(directory.toFile().list()).containsExactly("resumed");
    }

    @Test
    void leavesAnAdministratorsSuspensionAlone() throws Exception {
        Files.createDirectory(directory.resolve("suspended"));
        assertThatThrownBy(() -> run(SUSPEND, RESUME, LIMIT)).isInstanceOf(Suspension.NotSuspended.class);
        assertThat(directory.toFile().list()).containsExactly("suspended");
    }

    @Test
    void resumesAtTheLimitAndNotAgain() throws Exception {
        suspension(directory).during(commands(SUSPEND, RESUME, Duration.ofSeconds(1)), Call.within(LIMIT), () -> {
            awaitResumed();
            return directory.resolve("suspended").toFile().mkdir();
        });
        assertThat(exists("suspended")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "kill -9 $PPID; "})
    void resumesWhatTakesEffectAfterTheDeadline(String guardsFate) throws Exception {
        assertThatThrownBy(() -> run(guardsFate + SLOW + SUSPEND, RESUME, Duration.ofSeconds(1)))
                .isInstanceOf(Suspension.NotSuspended.class);
        until(() -> exists("blocked"));
        Files.delete(directory.resolve("blocked"));
        awaitResumed();
    }

    @ParameterizedTest
    @ValueSource(strings = {"$$", "$PPID", "$PPID $$"})
    void resumesWhenTheToolOrTheGuardIsKilled(String victims) {
        assertThatThrownBy(() -> run(SUSPEND + "; kill -9 " + victims, RESUME, LIMIT))
                .isInstanceOf(Suspension.NotSuspended.class);
        awaitResumed();
    }

    @Test
    void repeatsAKilledResume() throws Exception {
        run(SUSPEND, "mkdir once && kill -9 $$; " + RESUME, LIMIT);
        assertThat(exists("suspended")).isFalse();
    }

    @Test
    void reportsAFailedResume() {
        assertThatThrownBy(() -> run(SUSPEND, "exit 1", LIMIT)).isInstanceOf(HostException.class);
    }

    @Test
    void resumesWhenTheAgentIsKilled() throws Exception {
        suspendingAgent().destroyForcibly();
        awaitResumed();
    }

    @Test
    void nextAgentResumesWhenAgentAndGuardAreKilled() throws Exception {
        Process agent = suspendingAgent();
        ProcessHandle guard = agent.children().findFirst().orElseThrow();
        new Exec().need(Call.within(LIMIT), "sh", "-c", "kill -STOP " + guard.pid());
        agent.destroyForcibly().waitFor();
        guard.destroyForcibly();
        assertThat(exists("suspended")).isTrue();

        suspension(directory).recover();
        awaitResumed();
    }

    private Process suspendingAgent() throws Exception {
        Process agent = AgentProcess.start(Suspending.class, directory);
        until(() -> exists("suspended"));
        return agent;
    }

    static final class Suspending {
        private Suspending() {}

        public static void main(String[] args) throws HostException {
            suspension(Path.of(args[0])).during(commands(SUSPEND, RESUME, NEVER), Call.within(LIMIT), () -> {
                until(() -> false);
                return "not killed";
            });
        }
    }
}
