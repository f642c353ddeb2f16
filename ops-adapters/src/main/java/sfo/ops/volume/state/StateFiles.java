package sfo.ops.volume.state;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.SecretFile;

/** Reads and changes the small files that hold a volume's state. */
public final class StateFiles {
    private StateFiles() {}

    /** Empty if the file does not exist. */
    public static Optional<String> read(Path file) throws HostException {
        try {
            return Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException absent) {
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Replaces the file durably, unless it is current. Only its owner can read it. */
    public static void write(Path file, String text) throws HostException {
        if (read(file).equals(Optional.of(text))) {
            return;
        }
        Io.TERSE.run("cannot write " + file, () -> {
            Files.createDirectories(file.resolveSibling(""));
            SecretFile.write(file, text);
        });
    }

    public static void delete(Path file) throws HostException {
        Io.TERSE.run("cannot remove " + file, () -> Durable.delete(file));
    }
}
