package sfo.ops.offsite;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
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
        return Io.TYPED.get(
                "cannot create a temporary directory",
                () -> new ScratchDirectory(Files.createTempDirectory("sfo-copy-")));
    }

    @Override
    public void close() throws HostException {
        RunFiles.delete(path);
    }
}
