package sfo.agent.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.command.Console;
import sfo.ops.api.Call;
import sfo.protocol.model.Problem;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.ForwardedCommand.Event;
import sfo.protocol.peer.ForwardedCommand.Kind;
import sfo.protocol.peer.ForwardedCommand.Reply;

/** The console of an operator on another appliance. It keeps each event until that appliance's agent has received it. */
final class ForwardedConsole implements Console {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedConsole.class);

    /** The longest wait for events. It is short because each request occupies one of the hello port's few threads. */
    private static final Duration POLL = Duration.ofMillis(300);

    /**
     * How long the forwarding agent may be silent. That agent sends nothing during a prompt, which can stay open for
     * ten minutes.
     */
    private static final Duration SILENCE = Duration.ofMinutes(11);

    final ForwardedCommand.Start start;
    private final Path copies;
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private final List<Event> events = new ArrayList<>();
    private final Map<String, Path> fetched = new HashMap<>();
    private long received;
    private boolean started;
    private Call silence = Call.within(SILENCE);
    private Optional<Reply> reply = Optional.empty();

    /** @param copies a new directory for copies of the operator's files, each stored under its full original path */
    ForwardedConsole(ForwardedCommand.Start start, Path copies) {
        this.start = start;
        this.copies = copies;
    }

    /** Returns true only to the first caller, which starts the command. */
    synchronized boolean claimStart() {
        boolean first = !started;
        started = true;
        return first;
    }

    /**
     * Records the caller's progress, and returns the events that it has not received. Waits briefly if there are none.
     */
    synchronized List<Event> exchange(long count, Optional<Reply> answer) {
        silence = Call.within(SILENCE);
        if (count > received && count - received <= events.size()) {
            events.subList(0, (int) (count - received)).clear();
            received = count;
            reply = answer;
            notifyAll();
        }
        Call poll = Call.within(POLL);
        while (events.isEmpty() && !poll.left().isZero()) {
            pause(poll.left());
        }
        return List.copyOf(events);
    }

    synchronized boolean isAbandoned() {
        if (silence.left().isZero()) {
            abandon();
        }
        return gone.isDone();
    }

    synchronized void abandon() {
        gone.complete(null);
        notifyAll();
    }

    /** Deletes the copies of the operator's files, which may contain secrets, and then reports the exit code. */
    void end(int exit, Optional<Problem> problem) {
        if (Files.exists(copies)) {
            try (Stream<Path> tree = Files.walk(copies)) {
                for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            } catch (IOException e) {
                LOG.warn("Cannot remove {}: {}", copies, e.toString());
            }
        }
        synchronized (this) {
            events.add(new Event(Kind.EXIT, String.valueOf(exit), problem));
            notifyAll();
        }
    }

    private synchronized void add(Kind kind, String text) {
        if (!text.isEmpty() || kind == Kind.LIVE || kind == Kind.ASK || kind == Kind.ASK_SECRET) {
            // Strip the directory of the copies, so that messages show the operator's original file paths.
            events.add(new Event(kind, text.replace(copies.toString(), "")));
            notifyAll();
        }
    }

    private synchronized Reply request(Kind kind, String text) {
        add(kind, text);
        while (!events.isEmpty() && !isAbandoned()) {
            pause(POLL);
        }
        Reply answer =
                reply.filter(any -> events.isEmpty()).orElseThrow(() -> new Gone("the other agent has disconnected"));
        reply = Optional.empty();
        return answer;
    }

    @SuppressWarnings("WaitNotInLoop") // May return early, so callers must check their condition in a loop.
    private synchronized void pause(Duration most) {
        try {
            wait(most.toMillis() + 1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Gone("the agent is shutting down");
        }
    }

    @Override
    public Path file(String name) {
        return fetched.computeIfAbsent(folder().resolve(name).toString(), this::fetch);
    }

    @Override
    public void save(String name, String secret) throws IOException {
        String error = request(Kind.SAVE, folder().resolve(name) + "\0" + secret)
                .text()
                .orElse("it was refused");
        if (!error.isEmpty()) {
            throw new IOException(error);
        }
    }

    private Path fetch(String original) {
        Path copy = copies.resolve(Path.of("/", original).normalize().toString().substring(1));
        Reply file = request(Kind.FILE, original);
        try {
            if (file.text().isPresent()) {
                Files.createDirectories(
                        Objects.requireNonNull(copy.getParent()),
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
                Files.write(copy, Base64.getDecoder().decode(file.text().get()));
                // Copy the permissions, so that a secret file that other users can read is still refused.
                Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString(file.permissions()));
            }
            return copy;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot store a copy of " + original, e);
        }
    }

    @Override
    public boolean canAsk() {
        return start.canAsk();
    }

    @Override
    public boolean terminal() {
        return start.terminal();
    }

    @Override
    public int width() {
        return Math.max(40, Math.min(start.width(), 400));
    }

    @Override
    public Path folder() {
        return Path.of(start.directory());
    }

    @Override
    public void out(String text) {
        add(Kind.OUT, text);
    }

    @Override
    public void err(String text) {
        add(Kind.ERR, text);
    }

    @Override
    public void live(String lines) {
        add(Kind.LIVE, lines);
    }

    @Override
    public Optional<String> ask(String question) {
        return request(Kind.ASK, question).text();
    }

    @Override
    public Optional<String> askSecret(String question) {
        return request(Kind.ASK_SECRET, question).text();
    }

    @Override
    public void onDetach(String text) {
        add(Kind.ON_DETACH, text);
    }

    @Override
    public CompletionStage<Void> gone() {
        return gone;
    }
}
