package sfo.it.chaos;

import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** A process of {@code client.c}. The request after an error starts a new one. */
final class Connection implements AutoCloseable {
    /** @param text the result, or the error */
    record Reply(boolean ok, String text) {}

    private final List<String> command;
    private Optional<Process> process = Optional.empty();

    Connection(List<String> command) {
        this.command = command;
    }

    static Path compile(Path directory) throws IOException, HostException {
        Path program = directory.resolve("chaos-client");
        try (InputStream source = Connection.class.getResourceAsStream("client.c")) {
            String gcc = "gcc -Wall -Wextra -Werror -I/usr/include/samba-4.0 -x c - -lnfs -liscsi -lsmbclient -o";
            List<String> argv = new ArrayList<>(List.of(gcc.split(" ")));
            argv.add(program.toString());
            new Exec()
                    .need(
                            Call.within(Duration.ofMinutes(2)),
                            argv,
                            new String(source.readAllBytes(), StandardCharsets.UTF_8));
        }
        return program;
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
        // The client exits at the end of its input.
        process.ifPresent(Process::destroy);
        process = Optional.empty();
    }
}
