package sfo.ops.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/** The runtime files of a server. They are replaced atomically and removed when the server stops. */
public final class RunFiles {
    private RunFiles() {}

    public static void write(Path file, String text) throws HostException {
        Io.TERSE.run("cannot write " + file, () -> {
            Files.createDirectories(file.getParent());
            Path fresh = file.resolveSibling(file.getFileName() + ".new");
            Files.writeString(fresh, text);
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
        });
    }

    /** Reads a file, tolerating invalid UTF-8; empty if it does not exist. */
    public static String read(Path file) throws HostException {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** The entries of a directory; none if it does not exist. */
    public static List<Path> list(Path directory) throws HostException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot list " + directory + ": " + e.getMessage(), e);
        }
    }

    public static void folder(Path folder, String mode) throws HostException {
        Io.TERSE.run("cannot create " + folder, () -> {
            Files.createDirectories(folder);
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString(mode));
        });
    }

    public static void delete(Path folder) throws HostException {
        if (!Files.exists(folder, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            throw new HostException("cannot remove " + folder + ": " + e.getMessage(), e);
        }
    }
}
