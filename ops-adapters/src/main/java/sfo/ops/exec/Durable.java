package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import sfo.ops.libc.Libc;

/** Writes files atomically: after a power cut, a file has either its old or its new content. */
public final class Durable {
    private Durable() {}

    /** Writes and flushes a temporary file, renames it, and flushes the directory. Creates missing directories. */
    public static void write(Path file, byte[] content) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        if (folder == null) {
            throw new IOException("no parent directory for " + file);
        }
        Files.createDirectories(folder);
        Path aside = folder.resolve(file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(
                aside, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            ByteBuffer buffer = ByteBuffer.wrap(content);
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        }
        Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE);
        sync(folder);
    }

    public static void delete(Path file) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        if (Files.deleteIfExists(file) && folder != null) {
            sync(folder);
        }
    }

    /** Flushes the whole file system of a directory. This also waits for every write of the clients. */
    public static void syncFileSystem(Path folder) throws IOException {
        try {
            int descriptor = Libc.open(folder.toString(), Libc.O_RDONLY_CLOEXEC);
            try {
                Libc.syncfs(descriptor);
            } finally {
                Libc.close(descriptor);
            }
        } catch (LastErrorException e) {
            throw new IOException("cannot flush the file system: " + Libc.words(e), e);
        }
    }

    /** Flushes a directory, so that changes to its entries survive a power cut. */
    public static void sync(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
