package sfo.ops.api;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/** Runs file operations, and turns an {@link IOException} into a {@link HostException} that says "FAILURE: CAUSE". */
public enum Io {
    /** The cause is the exception's message. */
    TERSE,
    /** The cause also names the exception's class, because the message of some is only a path. */
    TYPED;

    @FunctionalInterface
    public interface Query<T> {
        T get() throws IOException, HostException;
    }

    @FunctionalInterface
    public interface Task {
        void run() throws IOException, HostException;
    }

    /** @param failure such as "cannot read FILE" */
    public <T> T get(String failure, Query<T> query) throws HostException {
        try {
            return query.get();
        } catch (IOException e) {
            throw new HostException(failure + ": " + (this == TERSE ? e.getMessage() : e), e);
        }
    }

    public void run(String failure, Task task) throws HostException {
        get(failure, () -> {
            task.run();
            return true;
        });
    }

    /** The entries of a directory whose names match the glob pattern. A missing directory is a failure. */
    public List<Path> list(String failure, Path directory, String glob) throws HostException {
        return get(failure, () -> {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
                return StreamSupport.stream(entries.spliterator(), false).toList();
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        });
    }
}
