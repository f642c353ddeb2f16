package sfo.ops.offsite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;

/** A temporary directory that only its owner can read. */
public record ScratchDirectory(Path path) implements AutoCloseable {
    /** Creates an empty directory at the path, after deleting anything that is there. */
    public static ScratchDirectory at(Path path) throws HostException {
        RunFiles.delete(path);
        RunFiles.folder(path, "rwx------");
        return new ScratchDirectory(path);
    }

    public static ScratchDirectory create() throws HostException {
        try {
            return new ScratchDirectory(Files.createTempDirectory("sfo-copy-"));
        } catch (IOException e) {
            throw new HostException("cannot create a temporary directory: " + e, e);
        }
    }

    @Override
    public void close() throws HostException {
        RunFiles.delete(path);
    }
}
