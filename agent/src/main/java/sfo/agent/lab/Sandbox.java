package sfo.agent.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/**
 * A simulated machine with its own process, mount, network, UTS and IPC namespaces. All of them are unnamed, so killing
 * its process 1 acts as a power cut: all its processes, mounts, loop devices and NICs disappear.
 */
public final class Sandbox {
    private static final Exec EXEC = new Exec();
    private static final long READY_SECONDS = 20;

    private final String name;
    private final Process unshare;
    private final ProcessHandle init;

    private Sandbox(String name, Process unshare, ProcessHandle init) {
        this.name = name;
        this.unshare = unshare;
        this.init = init;
    }

    /**
     * @param binds bind mounts, each as {@code SOURCE:TARGET} */
    static Sandbox start(String name, List<String> binds, Path log, LabDirectory lab) throws IOException {
        List<String> argv =
                new ArrayList<>(List.of("unshare", "--mount", "--uts", "--ipc", "--net", "--pid", "--fork"));
        argv.addAll(List.of("--kill-child", "--mount-proc", "--propagation", "private"));
        argv.addAll(List.of("/bin/sh", "-c", script(), "sfo-demo", name));
        argv.addAll(binds);
        Process process = new ProcessBuilder(argv)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        lab.owns(process.toHandle());
        BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
        String said = await(
                CompletableFuture.supplyAsync(
                        () -> line(out), Thread.ofPlatform().daemon().name("lab-reader")::start),
                log);
        ProcessHandle init = process.children().findFirst().orElse(process.toHandle());
        if (!said.equals("ready") || init.equals(process.toHandle())) {
            process.destroyForcibly();
            throw new IOException("appliance " + name + " failed to start in namespaces; see " + log);
        }
        lab.owns(init);
        return new Sandbox(name, process, init);
    }

    private static String script() throws IOException {
        try (InputStream in = Sandbox.class.getResourceAsStream("appliance.sh")) {
            if (in == null) {
                throw new IOException("appliance.sh is missing beside " + Sandbox.class + "; rebuild the agent");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String line(BufferedReader out) {
        try {
            String line = out.readLine();
            return line == null ? "" : line;
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static String await(CompletableFuture<String> line, Path log) throws IOException {
        try {
            return line.get(READY_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while an appliance was starting", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("an appliance did not start within " + READY_SECONDS + " s; see " + log, e);
        }
    }

    /** The ID of the sandbox's process 1, as seen from outside. */
    public long pid() {
        return init.pid();
    }

    public boolean hasPower() {
        return init.isAlive();
    }

    /** The command line that runs {@code argv} in the sandbox. */
    public List<String> inside(List<String> argv) {
        List<String> all = new ArrayList<>(
                List.of("nsenter", "-t", String.valueOf(pid()), "-m", "-u", "-i", "-n", "-p", "--wd=/", "--"));
        all.addAll(argv);
        return all;
    }

    /** Runs a program in the sandbox. A non-zero exit code does not cause an exception. */
    Exec.Output run(Duration limit, List<String> argv, String stdin) throws IOException {
        return Programs.onHost(() -> EXEC.run(Call.within(limit), inside(argv), stdin));
    }

    /** Runs a program in the sandbox.
     * @throws IOException unless it exits with 0 */
    String need(List<String> argv, String stdin) throws IOException {
        return Programs.onHost(() -> EXEC.need(Call.within(Duration.ofSeconds(20)), inside(argv), stdin));
    }

    /** Runs {@code ip} in the network namespace only, so that it can move NICs to other sandboxes by their process IDs. */
    void ip(String batch) throws IOException {
        Programs.onHost(() -> EXEC.need(
                Call.within(Duration.ofSeconds(20)),
                List.of("nsenter", "-t", String.valueOf(pid()), "-n", "ip", "-batch", "-"),
                batch));
    }

    /** Kills the sandbox's process 1, which kills all its other processes, and waits for them to exit. */
    void cutPower() throws IOException {
        init.destroyForcibly();
        try {
            if (!unshare.waitFor(10, TimeUnit.SECONDS)) {
                throw new IOException("appliance " + name + " (process " + pid() + ") cannot be killed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the power of " + name + " was being cut", e);
        }
    }
}
