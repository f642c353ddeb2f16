package sfo.it.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** The file in which a run records its events. */
final class History {
    private final Path file;

    History(Path file) throws IOException {
        this.file = Files.writeString(file, "");
    }

    /** Records an action that ends now. */
    void add(long begin, String actor, String action, String key, String value, boolean ok) {
        add(new Event(begin, System.currentTimeMillis(), actor, action, key, value, ok));
    }

    synchronized void add(Event event) {
        try {
            Files.writeString(file, event.line() + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized List<Event> read() throws IOException {
        try (Stream<String> lines = Files.lines(file)) {
            return lines.map(Event::parse).toList();
        }
    }
}
