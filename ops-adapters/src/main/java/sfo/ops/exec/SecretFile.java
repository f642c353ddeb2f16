package sfo.ops.exec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import sfo.ops.api.HostException;

/** A text that nobody but the file's owner may read. */
public final class SecretFile {
    private static final Set<PosixFilePermission> ITS_OWNERS =
            EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    private static final int MOST_BYTES = 64 << 10;

    private SecretFile() {}

    /** The first line that is not blank, without a byte order mark or surrounding spaces. */
    public static String firstLine(Path file) throws HostException {
        return lines(file).stream()
                .map(line -> line.replace("\uFEFF", "").strip())
                .filter(line -> !line.isEmpty())
                .findFirst()
                .orElseThrow(() -> new HostException(file + " is empty; expected the secret on its first line"));
    }

    /** @throws HostException if it can't be read, or others can read it too; it has nothing of what is in the file */
    public static List<String> lines(Path file) throws HostException {
        try {
            if (!ITS_OWNERS.containsAll(Files.getPosixFilePermissions(file))) {
                throw new HostException(file + " is accessible to other users; run: chmod 600 " + file);
            }
            // a pipe would be waited for for ever
            if (!Files.isRegularFile(file) || Files.size(file) > MOST_BYTES) {
                throw new HostException(file + ": expected a regular file of at most " + (MOST_BYTES >> 10) + " KiB");
            }
            return Files.readAllLines(file);
        } catch (NoSuchFileException e) {
            throw new HostException(file + " does not exist; expected a file with the secret and mode 0600", e);
        } catch (IOException e) {
            throw new HostException("cannot read the secrets in " + file + ": " + e, e);
        }
    }

    /** Replaces the file atomically and durably. Other users can never read it. */
    public static void write(Path file, String text) throws IOException {
        Path aside = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(aside);
        // Durable.write fills this file and renames it.
        Files.createFile(aside, PosixFilePermissions.asFileAttribute(ITS_OWNERS));
        Durable.write(file, text.getBytes(StandardCharsets.UTF_8));
    }
}
