package sfo.ops.exec;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * A running command whose input or output is a stream of any length. Closing this object early kills the command, so
 * that the command cannot mistake truncated input for complete input.
 */
public final class Streaming implements AutoCloseable {
    /** Exit values above this mean that a signal ended the process. */
    private static final int SIGNALED = 128;

    private final String commandLine;
    private final Process process;
    private final CompletableFuture<String> errors;

    Streaming(String commandLine, Process process, CompletableFuture<String> errors) {
        this.commandLine = commandLine;
        this.process = process;
        this.errors = errors;
    }

    /** The command's standard output. */
    public InputStream output() {
        return process.getInputStream();
    }

    /** The command's standard input. */
    public OutputStream input() {
        return process.getOutputStream();
    }

    /**
     * Closes the command's input and waits for it to exit.
     *
     * @throws HostException with its error text unless it exits with 0 in time
     */
    public void end(Call call) throws HostException {
        endInput();
        try {
            if (!Exec.exitsInTime(process, call, () -> {})) {
                throw new HostException("timed out while running " + commandLine);
            }
            if (process.exitValue() != 0) {
                throw new HostException(commandLine + " exited with status " + process.exitValue() + ": "
                        + errors.get(1, TimeUnit.SECONDS).strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while running " + commandLine, e);
        } catch (ExecutionException | TimeoutException e) {
            throw new HostException(
                    commandLine + " exited with status " + process.exitValue() + "; its error output could not be read",
                    e);
        }
    }

    /** Closes the command's input, without waiting for it to exit. */
    public void endInput() {
        try {
            process.getOutputStream().close();
        } catch (IOException closedByTheCommand) {
            // The exit code reports any failure.
        }
    }

    /** The same process, under another name in error messages. */
    Streaming named(String name) {
        return new Streaming(name, process, errors);
    }

    /** Waits for the first byte of output, and consumes it. The command keeps running if this times out. */
    void awaitOutput(Call call) throws HostException {
        FutureTask<Integer> first = new FutureTask<>(() -> output().read());
        Exec.thread(first);
        try {
            if (first.get(call.left().toMillis() + 1, TimeUnit.MILLISECONDS) < 0) {
                end(call);
                throw new HostException(commandLine + " printed nothing");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while running " + commandLine, e);
        } catch (TimeoutException e) {
            throw new HostException("timed out while running " + commandLine, e);
        } catch (ExecutionException e) {
            throw new HostException("cannot read the output of " + commandLine + ": " + e.getCause(), e);
        }
    }

    void whenKilled(Runnable action) {
        var _ = process.onExit().thenAccept(ended -> {
            if (ended.exitValue() > SIGNALED) {
                action.run();
            }
        });
    }

    /** Kills the command and its descendants. */
    @Override
    public void close() {
        // The descendants are looked up by process ID, which another process may have once this one has ended.
        List<ProcessHandle> started = process.isAlive() ? process.descendants().toList() : List.of();
        process.destroyForcibly();
        started.forEach(ProcessHandle::destroyForcibly);
    }
}
