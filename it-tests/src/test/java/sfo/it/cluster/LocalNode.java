package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.Programs;
import sfo.it.harness.WallClock;

/** An appliance whose agent is a process of this machine. */
public abstract class LocalNode extends Node {
    private volatile Optional<Process> process = Optional.empty();

    protected LocalNode(ClusterSpec spec, AgentFiles files, Programs programs, String mainClass) {
        super(spec, files, programs, mainClass);
    }

    @Override
    protected void startAgent(String... properties) {
        assertThat(agentRuns()).as("the agent of %s runs already", this).isFalse();
        List<String> argv = command(agent.command(programs, files, properties));
        process = Optional.of(Unchecked.get(() -> Programs.start(argv, agent.environment, files.log())));
    }
    /** The agent's JVM, or a wrapper process that forwards the JVM's input and exit code. */
    public final Process process() {
        return process.orElseThrow();
    }
    /** Empty while the JVM is being started, and after it has exited. */
    protected abstract Optional<ProcessHandle> jvm();

    public final long pid() {
        return jvm().orElseThrow().pid();
    }

    @Override
    public final boolean agentRuns() {
        return process.filter(Process::isAlive).isPresent();
    }

    @Override
    public void signalAgent(String signal) {
        Wait.until("the JVM of " + this + " has started", () -> !agentRuns() || jvm().isPresent());
        if (agentRuns()) {
            jvm().ifPresent(jvm -> signal(jvm, signal));
        }
    }
    /** Sends a signal. It is not an error if the process has just exited. */
    protected static void signal(ProcessHandle target, String signal) {
        if (signal.equals("KILL")) {
            target.destroyForcibly();
        } else {
            LOCAL.sh("kill -%s %d || ! kill -0 %2$d".formatted(signal, target.pid()));
        }
    }
    /** Waits until the agent has exited. The code is 137 after a crash. */
    public final int exitCode() {
        awaitAgentExit();
        return process().exitValue();
    }

    @Override
    public final void setClock(Duration offset) {
        Path clock = home().resolve("clock");
        Unchecked.run(() -> Files.move(
                Files.writeString(home().resolve("clock.new"), "%+d%n".formatted(offset.toSeconds())),
                clock,
                StandardCopyOption.ATOMIC_MOVE));
        if (!agent.environment.containsKey("LD_PRELOAD")) {
            agent.environment.putAll(WallClock.of(clock));
        }
    }
}
