package sfo.it.chaos;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A process of {@code client.c} or {@code locker.c}. After an error, the next request starts a new process. */
final class Connection implements AutoCloseable {
    /** @param text the result, or the error */
    record Reply(boolean ok, String text) {}

    private final List<String> command;
    private Optional<Process> process = Optional.empty();

    Connection(List<String> command) {
        this.command = command;
    }

    Reply ask(String request) throws IOException, InterruptedException {
        if (process.isEmpty()) {
            process = Optional.of(new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
        }
        Process running = process.orElseThrow();
        Writer requests = running.outputWriter(StandardCharsets.UTF_8);
        requests.write(request + "\n");
        requests.flush();
        String reply = Objects.requireNonNullElse(
                running.inputReader(StandardCharsets.UTF_8).readLine(), "error: no answer");
        if (reply.startsWith("ok")) {
            return new Reply(true, reply.substring(2).strip());
        }
        if (!reply.equals("busy")) {
            close();
            Thread.sleep(200);
        }
        return new Reply(false, reply);
    }

    @Override
    public void close() {
        // Process.destroy also closes the client's input, which makes the client exit.
        process.ifPresent(Process::destroy);
        process = Optional.empty();
    }
}
