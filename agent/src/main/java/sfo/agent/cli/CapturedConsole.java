package sfo.agent.cli;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;

/** Collects the output, and offers no prompts. */
final class CapturedConsole implements Console {
    final StringBuilder out = new StringBuilder();
    final StringBuilder err = new StringBuilder();
    Optional<String> secret = Optional.empty();
    private final int width;
    private final CompletionStage<Void> gone;
    private final Optional<Console> files;

    /** @param files the console through which the command reads files; empty to deny all file access */
    CapturedConsole(int width, CompletionStage<Void> gone, Optional<Console> files) {
        this.width = width;
        this.gone = gone;
        this.files = files;
    }

    @Override
    public boolean canAsk() {
        return false;
    }

    @Override
    public boolean terminal() {
        return false;
    }

    @Override
    public boolean showsDuration() {
        return false;
    }

    @Override
    public int width() {
        return width;
    }

    @Override
    public Path folder() {
        return files().folder();
    }

    @Override
    public Path file(String name) {
        return files().file(name);
    }

    private Console files() {
        return files.orElseThrow(() -> new Session.Usage("files cannot be read for another appliance"));
    }

    @Override
    public void out(String text) {
        out.append(text);
    }

    @Override
    public void err(String text) {
        err.append(text);
    }

    @Override
    public void live(String lines) {
        out.append(lines);
    }

    @Override
    public Optional<String> ask(String question) {
        return Optional.empty();
    }

    @Override
    public Optional<String> askSecret(String question) {
        return secret;
    }

    @Override
    public void onDetach(String text) {
        // Live updates are dropped, because the output is read only at the end.
    }

    @Override
    public CompletionStage<Void> gone() {
        return gone;
    }
}
