package sfo.ops.exec;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import sfo.ops.api.HostException;
import sfo.protocol.model.SavedText;

/** Reads and writes files that only their owner may access. */
public final class SecretFile {
    private static final Set<PosixFilePermission> OWNER_ONLY =
            EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    private static final int MOST_BYTES = 64 << 10;

    private SecretFile() {}

    /** The first line that is not blank, without surrounding spaces. */
    public static String firstLine(Path file) throws HostException {
        return lines(file).stream()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .findFirst()
                .orElseThrow(() -> new HostException(file + " is empty; expected the secret on its first line"));
    }

    /** @throws HostException if the file is unreadable or accessible to others; the message never quotes its content */
    public static List<String> lines(Path file) throws HostException {
        try {
            if (!isPrivate(file)) {
                throw new HostException(file + " is accessible to other users; run: chmod 600 " + file);
            }
            // Reading a pipe could block forever.
            if (!Files.isRegularFile(file) || Files.size(file) > MOST_BYTES) {
                throw new HostException(file + ": expected a regular file of at most " + (MOST_BYTES >> 10) + " KiB");
            }
            byte[] bytes = Files.readAllBytes(file);
            return SavedText.clean(SavedText.charsetOf(bytes)
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes))
                            .toString())
                    .lines()
                    .toList();
        } catch (NoSuchFileException e) {
            throw new HostException(file + " does not exist; expected a file with the secret and mode 0600", e);
        } catch (IOException e) {
            throw new HostException("cannot read the secrets in " + file + ": " + e, e);
        }
    }

    /** Creates the file durably, or leaves none. Never overwrites a file, and never follows a link. */
    public static void create(Path file, String text) throws IOException {
        FileChannel channel = FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.SYNC),
                PosixFilePermissions.asFileAttribute(OWNER_ONLY));
        try (OutputStream out = Channels.newOutputStream(channel)) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
            Durable.sync(file.toAbsolutePath().resolveSibling(""));
        } catch (IOException e) {
            Files.delete(file);
            throw e;
        }
    }

    public static boolean isPrivate(Path file) throws IOException {
        return OWNER_ONLY.containsAll(Files.getPosixFilePermissions(file));
    }

    /** Replaces the file atomically and durably. Other users can never read it. */
    public static void write(Path file, String text) throws IOException {
        Path aside = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(aside);
        // Create the temporary file with owner-only permissions. Durable.write then fills and renames it.
        Files.createFile(aside, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
        Durable.write(file, text.getBytes(StandardCharsets.UTF_8));
    }
}
