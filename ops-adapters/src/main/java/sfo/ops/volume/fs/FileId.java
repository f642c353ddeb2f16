package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * Identifies a file within its file system, whatever its name. Unlike an open descriptor, the ID does not keep the file
 * system busy.
 *
 * @param handle the handle from name_to_handle_at(2), which distinguishes files that reuse an inode number; empty if
 *     the file system does not support handles
 */
public record FileId(long inode, String handle) {
    private static final int AT_SYMLINK_FOLLOW = 0x400;
    private static final int HEADER_BYTES = 8;
    private static final int MAX_HANDLE_BYTES = 128;

    /** A file that this process has open for reading. */
    public record Open(int descriptor) implements AutoCloseable {
        public static Optional<Open> of(Path file) {
            return ifValid(RawLibc.open(file.toString(), Libc.O_CLOEXEC));
        }

        private static Optional<Open> ifValid(int descriptor) {
            return descriptor < 0 ? Optional.empty() : Optional.of(new Open(descriptor));
        }

        /** A path that other processes can use too, and that works even if the file is deleted. */
        public Path path() throws IOException {
            return Path.of("/proc/self").toRealPath().resolve("fd/" + descriptor);
        }

        /** Creates a hard link to the file. Returns false on failure, for example if the file has no links left. */
        public boolean link(Path name) throws IOException {
            return RawLibc.linkat(Libc.AT_FDCWD, path().toString(), Libc.AT_FDCWD, name.toString(), AT_SYMLINK_FOLLOW)
                    == 0;
        }

        @Override
        public void close() {
            RawLibc.close(descriptor);
        }
    }

    /** Identifies a file, following symbolic links; empty if there is no such file. */
    public static Optional<FileId> of(Path file) throws IOException {
        ByteBuffer handle = ByteBuffer.allocate(HEADER_BYTES + MAX_HANDLE_BYTES).order(ByteOrder.nativeOrder());
        handle.putInt(0, MAX_HANDLE_BYTES);
        boolean known =
                RawLibc.name_to_handle_at(Libc.AT_FDCWD, file.toString(), handle.array(), new int[1], AT_SYMLINK_FOLLOW)
                        == 0;
        try {
            return Optional.of(new FileId(
                    (long) Files.getAttribute(file, "unix:ino"),
                    known ? HexFormat.of().formatHex(handle.array(), 0, HEADER_BYTES + handle.getInt(0)) : ""));
        } catch (FileSystemException e) {
            if (e instanceof NoSuchFileException || "Not a directory".equals(e.getReason())) {
                return Optional.empty();
            }
            throw e;
        }
    }

    public boolean isAt(Path file) throws IOException {
        return of(file).filter(this::equals).isPresent();
    }

    /**
     * Opens the file. On ext4, XFS and btrfs, that includes a deleted file that is still open somewhere.
     *
     * @param directory any directory of the same file system
     */
    public Optional<Open> open(Path directory) {
        return handle.isEmpty()
                ? Optional.empty()
                : Open.of(directory).flatMap(mount -> {
                    try (mount) {
                        return Open.ifValid(RawLibc.open_by_handle_at(
                                mount.descriptor(), HexFormat.of().parseHex(handle), Libc.O_CLOEXEC));
                    }
                });
    }
}
