package sfo.agent.cli;

import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;

/** An in-memory console. It is interactive if it was given answers. */
public final class FakeConsole implements Console {
    public final StringBuilder out = new StringBuilder();
    final StringBuilder err = new StringBuilder();
    /** Each string that was appended to {@code out}. Safe to read while a command is running. */
    final List<String> said = new CopyOnWriteArrayList<>();

    final List<String> questions = new ArrayList<>();
    final List<String> live = new CopyOnWriteArrayList<>();
    final CompletableFuture<Void> gone = new CompletableFuture<>();
    String detach = "";
    boolean terminal;
    boolean local;

    private final boolean canAsk;
    private final Deque<String> answers;

    private FakeConsole(boolean canAsk, List<String> answers) {
        this.canAsk = canAsk;
        this.answers = new ArrayDeque<>(answers);
    }

    public static FakeConsole script() {
        return new FakeConsole(false, List.of());
    }

    static FakeConsole person(String... answers) {
        return new FakeConsole(true, List.of(answers));
    }

    /** Runs a command line, split at single spaces. */
    public int types(FakeOperations operations, String line) {
        return words(operations, line.split(" ", -1));
    }

    int words(FakeOperations operations, String... words) {
        Clock clock = Clock.fixed(FakeOperations.NOW, ZoneOffset.UTC);
        return CommandRunner.run(List.of(words), new Session(this, operations::operations, 0, "root", clock));
    }

    @Override
    public boolean canAsk() {
        return canAsk;
    }

    @Override
    public boolean isLocal() {
        return local;
    }

    @Override
    public boolean terminal() {
        return terminal;
    }

    @Override
    public int width() {
        return 80;
    }

    @Override
    public Path folder() {
        return Path.of("").toAbsolutePath();
    }

    @Override
    public void out(String text) {
        out.append(text);
        said.add(text);
    }

    @Override
    public void err(String text) {
        err.append(text);
    }

    @Override
    public void live(String lines) {
        live.add(lines);
    }

    @Override
    public Optional<String> ask(String question) {
        questions.add(question);
        return Optional.ofNullable(answers.poll());
    }

    @Override
    public void onDetach(String text) {
        detach = text;
    }

    @Override
    public CompletionStage<Void> gone() {
        return gone;
    }
}
