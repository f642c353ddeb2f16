package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.until;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.testing.HostTest;

/** Misbehaving commands leave no process behind and do not block the agent. */
@Timeout(60)
@Execution(ExecutionMode.CONCURRENT)
@HostTest
class ExecTest {
    /** Starts a hanging child in a new session, and writes its process ID to the file named by $0. */
    private static final String FORKS =
            "setsid sh -c 'echo $$ >\"$0.new\"; mv \"$0.new\" \"$0\"; exec sleep 600' \"$0\" & ";

    @TempDir
    Path folder = Path.of("set by JUnit");

    private final Exec exec = new Exec();

    private Exec.Output shell(Call call, String script) throws HostException {
        return exec.run(call, "sh", "-c", script, folder.resolve("child").toString());
    }

    private static Call briefly() {
        return call(1);
    }

    private ProcessHandle child() throws IOException {
        until(() -> Files.exists(folder.resolve("child")));
        long pid = Long.parseLong(Files.readString(folder.resolve("child")).strip());
        // A killed orphan counts as alive until process 1 reaps it, but it no longer has a command.
        Optional<ProcessHandle> process =
                ProcessHandle.of(pid).filter(found -> found.info().command().isPresent());
        return process.orElseGet(ProcessHandle::current);
    }

    private void assertNothingIsLeft() throws IOException {
        // child() returns the current process if the child is gone.
        assertThat(child()).isEqualTo(ProcessHandle.current());
    }

    /** After a JDK update, the new jspawnhelper refuses to start processes for a JVM that is still running. */
    @Test
    void commandsAreStartedWithoutTheJdksHelper() throws HostException {
        assertThat(new Exec().run(call(), "true").ok()).isTrue();
        assertThat(System.getProperty("jdk.lang.Process.launchMechanism")).isIn("VFORK", "FORK");
    }

    @Test
    void reportsWhatAPipelineHasPassedOn() throws HostException {
        File reported = folder.resolve("reported").toFile();
        List<String> reports = new ArrayList<>();
        Call call = call().reportingTo(text -> {
            reports.add(text);
            assertThat(!text.equals("3 MiB read") || reported.mkdir() || reported.exists())
                    .isTrue();
        });
        String send = "head -c 3M /dev/zero; until [ -e \"$0\" ]; do sleep 0.1; done";
        assertThat(exec.pipe(call, List.of("sh", "-c", send, reported.toString()), List.of("md5sum"))
                        .ok())
                .isTrue();
        assertThat(reports).last().isEqualTo("3 MiB read");
    }

    @Test
    void killsAHungCommandAndItsChildren() throws Exception {
        assertThatThrownBy(() -> shell(briefly(), FORKS + "exec sleep 600"))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("timed out while running sh -c");
        assertNothingIsLeft();
    }

    @Test
    void killsAChildThatKeepsTheOutputOpen() throws Exception {
        // The shell sleeps before it exits, because the JDK closes the pipes of a process that exits before anything
        // reads them.
        String awaitsChild = "while ! [ -e \"$0\" ]; do sleep 0.01; done; sleep 1";
        assertThatThrownBy(() -> shell(call(), FORKS + awaitsChild))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("keeping its output open");
        assertNothingIsLeft();
    }

    @Test
    void keepsTheDaemonOfASuccessfulCommand() throws Exception {
        String daemon = FORKS.replace("& ", ">/dev/null 2>&1 & ");
        assertThat(shell(call(), daemon).ok()).isTrue();
        ProcessHandle child = child();
        assertThat(child).isNotEqualTo(ProcessHandle.current());
        child.destroyForcibly();
    }

    @Test
    void killsACommandThatFloodsItsOutput() throws Exception {
        Files.writeString(folder.resolve("child"), "0");
        for (String stream : List.of("1", "2")) {
            assertThatThrownBy(() -> shell(call(50), "head -c 1G /dev/zero >&" + stream + "; sleep 600"))
                    .isInstanceOf(HostException.class)
                    .hasMessageContaining("more than " + Exec.MAX_OUTPUT + " bytes");
        }
    }

    @Test
    void decodesBinaryOutputAsText() throws HostException {
        Exec.Output output = exec.run(call(), "printf", "\\377\\376\\000\\200x\\n");
        assertThat(output.ok()).isTrue();
        assertThat(output.out()).endsWith("x\n");
    }

    @Test
    void aPipeCarriesAnyAmount() throws Exception {
        Exec.Output output = exec.pipe(
                call(), List.of("head", "--bytes=20M", "/dev/zero"), List.of("sh", "-c", "wc -c; echo said >&2"));
        assertThat(output).isEqualTo(new Exec.Output(0, (20 << 20) + "\n", "said\n"));
    }

    @Test
    void aPipeReportsTheCommandThatFailed() throws Exception {
        Call call = call();
        Exec.Output first = exec.pipe(call, List.of("sh", "-c", "echo cut off >&2; exit 3"), List.of("cat"));
        assertThat(first).isEqualTo(new Exec.Output(3, "", "cut off\n"));
        Exec.Output second = exec.pipe(call, List.of("yes"), List.of("sh", "-c", "echo is full >&2; exit 4"));
        assertThat(second.exit()).isEqualTo(4);
        assertThat(second.err()).contains("is full");
        assertThatThrownBy(() ->
                        exec.pipe(briefly(), List.of("true"), List.of("sh", "-c", FORKS + "exec sleep 600", child0())))
                .hasMessageContaining("timed out while running true | sh -c");
        assertNothingIsLeft();
    }

    private String child0() {
        return folder.resolve("child").toString();
    }

    @Test
    void namesAMissingCommand() {
        assertThatThrownBy(() -> exec.run(briefly(), "no-such-command", "word"))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("cannot start no-such-command");
    }

    @Test
    void aCommandMayIgnoreItsInput() throws HostException {
        String much = "x".repeat(1 << 20);
        assertThat(exec.run(call(), List.of("true"), much).exit()).isZero();
    }

    /** Orphans are identified by their environment, which cannot be read while a process is in exec. */
    @Test
    void findsAnOrphanDuringItsExec() throws Exception {
        for (int n = 0; n < 200; n++) {
            ProcessBuilder orphan = new ProcessBuilder("sleep", "600");
            orphan.environment().put("SFO_STEP", "web-3/becomes");
            Process process = orphan.start();
            try {
                assertThat(exec.endOrphans("web-3/becomes", call()))
                        .as("look %s", n)
                        .isPositive();
            } finally {
                process.destroyForcibly();
            }
        }
    }

    /** A single scan is not enough, because it misses processes that are forked while it runs. */
    @Test
    void orphansThatForkMeanwhileAreEndedToo() throws Exception {
        ProcessBuilder orphan = new ProcessBuilder(
                "sh", "-c", "n=0; while [ $n -lt 100 ]; do setsid sleep 600 & n=$((n+1)); done; exec sleep 600");
        orphan.environment().put("SFO_STEP", "web-2/forks");
        Process process = orphan.start();
        assertThat(exec.endOrphans("web-2/forks", call())).isPositive();
        assertThat(process.isAlive()).isFalse();
        assertThat(exec.endOrphans("web-2/forks", call())).isZero();
    }

    @Test
    void followDeliversLinesUntilTheCommandIsStopped() throws Exception {
        BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        Process told = exec.follow(List.of("sh", "-c", "echo first; echo second; exec sleep 600"), lines::add);
        assertThat(lines.poll(20, TimeUnit.SECONDS)).isEqualTo("first");
        assertThat(lines.poll(20, TimeUnit.SECONDS)).isEqualTo("second");
        assertThat(told.isAlive()).isTrue();
        told.destroy();
        assertThat(told.waitFor(20, TimeUnit.SECONDS)).isTrue();
        assertThat(lines).isEmpty();
    }

    @Test
    void aPipelineLastsWhileDataFlows() throws HostException {
        List<String> slow = List.of("sh", "-c", "for i in $(seq 20); do head -c 1M /dev/zero; sleep 0.25; done");
        assertThat(exec.pipe(call(3).whileProgressing(), slow, List.of("wc", "-c"))
                        .out()
                        .strip())
                .isEqualTo("20971520");
    }

    @Test
    void waitsForALateReaderIfNoChildIsLeft() throws Exception {
        var late = new CompletableFuture<String>().completeOnTimeout("output", 1500, TimeUnit.MILLISECONDS);
        assertThat(Exec.afterExit(late, "no such command")).isEqualTo("output");
    }
}
