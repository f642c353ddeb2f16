package sfo.ops.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.json.Json;

/** Durable file operations for the embedded host. */
final class Disk {
    private Disk() {}

    /** The record in {@code file}; empty if there is none. */
    static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
        try {
            return Optional.of(Json.read(Files.readString(file), type));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (UncheckedIOException e) {
            throw new IOException(file + " is damaged: " + e.getCause(), e);
        }
    }

    static void write(Path file, Object value) throws IOException {
        replace(file, Json.bytes(value));
    }

    /** Replaces the file atomically and durably. */
    static void replace(Path file, byte[] bytes) throws IOException {
        Path folder = parent(file);
        Files.createDirectories(folder);
        Path fresh = folder.resolve("." + file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(
                fresh, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            writeFully(channel, 0, bytes);
            channel.force(true);
        }
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        syncFolder(folder);
    }

    /** Writes at an offset, and flushes. */
    static void writeAt(Path file, long offset, byte[] bytes) throws IOException {
        boolean fresh = !Files.exists(file);
        Files.createDirectories(parent(file));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            writeFully(channel, offset, bytes);
            channel.force(false);
        }
        if (fresh) {
            syncFolder(parent(file));
        }
    }

    /** Replaces {@code to} with a durable copy of the tree {@code from}. */
    static void copyTree(Path from, Path to) throws IOException {
        deleteTree(to);
        Files.createDirectories(to);
        List<Path> all;
        try (Stream<Path> walk = Files.walk(from)) {
            all = walk.sorted().toList();
        }
        for (Path source : all) {
            Path target = to.resolve(from.relativize(source).toString());
            if (Files.isDirectory(source)) {
                Files.createDirectories(target);
            } else {
                Files.copy(source, target, StandardCopyOption.REPLACE_EXISTING);
                try (FileChannel channel = FileChannel.open(target, StandardOpenOption.WRITE)) {
                    channel.force(true);
                }
            }
        }
        for (Path source : all) {
            if (Files.isDirectory(source)) {
                syncFolder(to.resolve(from.relativize(source).toString()));
            }
        }
    }

    static void deleteTree(Path root) throws IOException {
        if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : entries(root)) {
                deleteTree(entry);
            }
        }
        Files.deleteIfExists(root);
    }

    /** The sorted names in a directory; empty if the directory does not exist. */
    static List<String> names(Path folder) throws IOException {
        return entries(folder).stream()
                .map(p -> String.valueOf(p.getFileName()))
                .filter(name -> !name.startsWith("."))
                .sorted()
                .toList();
    }

    private static List<Path> entries(Path folder) throws IOException {
        try (Stream<Path> list = Files.list(folder)) {
            return list.toList();
        } catch (NoSuchFileException none) {
            return List.of();
        }
    }

    private static void writeFully(FileChannel channel, long offset, byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        long at = offset;
        while (buffer.hasRemaining()) {
            at += channel.write(buffer, at);
        }
    }

    private static void syncFolder(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            // Ignore the error on Windows, where a directory cannot be opened for flushing.
            if (java.io.File.separatorChar == '/') {
                throw e;
            }
        }
    }

    private static Path parent(Path file) {
        Path parent = file.getParent();
        if (parent == null) {
            throw new IllegalArgumentException(file + " has no parent directory");
        }
        return parent;
    }
}
