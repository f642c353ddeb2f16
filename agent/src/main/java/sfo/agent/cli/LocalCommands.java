package sfo.agent.cli;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import sfo.agent.cli.command.Console;
import sfo.agent.operations.Operations;

/**
 * The main class of {@code sfo init}, {@code sfo join} and, if no agent answers, {@code sfo support-bundle}. It also
 * implements their console, using this process's standard streams.
 */
public final class LocalCommands implements Console {
    private final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

    private LocalCommands() {}

    public static void main(String[] args) {
        Supplier<Operations> none = () -> {
            throw new IllegalStateException("this command needs a running agent");
        };
        System.exit(CommandRunner.run(List.of(args), new LocalCommands(), none, -1, System.getProperty("user.name")));
    }

    @Override
    public boolean isLocal() {
        return true;
    }

    /** Reads the system property in which the launcher reports whether there is a terminal. */
    @Override
    public boolean canAsk() {
        return System.getProperty("sfo.terminal", "").startsWith("in");
    }

    @Override
    public boolean terminal() {
        return false;
    }

    @Override
    public int width() {
        int width = Integer.getInteger("sfo.width", 0);
        return width > 0 ? width : 80;
    }

    @Override
    public Path folder() {
        return Path.of("").toAbsolutePath();
    }

    @Override
    public void out(String text) {
        System.out.print(text);
        System.out.flush();
    }

    @Override
    public void err(String text) {
        System.err.print(text);
        System.err.flush();
    }

    @Override
    public void live(String lines) {
        out(lines);
    }

    @Override
    public Optional<String> ask(String question) {
        if (canAsk()) {
            err(question);
        }
        try {
            return Optional.ofNullable(in.readLine());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read standard input", e);
        }
    }

    @Override
    public void onDetach(String text) {
        // No message is needed, because Ctrl-C ends the command along with this process.
    }

    @Override
    public CompletionStage<Void> gone() {
        return new CompletableFuture<>();
    }
}
