package sfo.ops.snapshot.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import sfo.ops.exec.Native;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * Everything about a file except its content. In the strings, each character represents one byte.
 *
 * @param device the number of a device file
 * @param target where a symbolic link points
 * @param attributes the extended attributes, which include the ACLs
 */
public record Metadata(
        int mode, int uid, int gid, Instant modified, long device, String target, Map<String, String> attributes) {
    private static final int SYMBOLIC_LINK = 0xa000;
    private static final int AT_SYMLINK_NOFOLLOW = 0x100;
    private static final long UTIME_OMIT = (1L << 30) - 2;
    private static final int ENODATA = 61;
    private static final int EOPNOTSUPP = 95;

    private static final Pattern COPIED = Pattern.compile("(?s)(user|trusted|security)\\..*|system\\.posix_acl_.*");

    /**
     * As large as the kernel's limit for an attribute, for a list of their names, and hence also for a link's target. JNA
     * would copy a whole array in each call.
     */
    private static final ThreadLocal<ByteBuffer> BUFFER =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(64 << 10));

    private static final class C {
        static {
            com.sun.jna.Native.register(C.class, "c");
        }

        private C() {}

        static native long llistxattr(byte[] path, ByteBuffer list, long size);

        static native long lgetxattr(byte[] path, byte[] name, ByteBuffer value, long size);

        static native int lsetxattr(byte[] path, byte[] name, byte[] value, long size, int flags);

        static native int lremovexattr(byte[] path, byte[] name);

        static native long readlink(byte[] path, ByteBuffer target, long size);

        static native int symlink(byte[] target, byte[] path);

        static native int mknod(byte[] path, int mode, long device);

        static native int lchown(byte[] path, int uid, int gid);

        static native int utimensat(int directory, byte[] path, long[] times, int flags);
    }

    /** @param withAttributes false to leave the extended attributes out */
    public static Metadata read(Path file, boolean withAttributes) throws IOException {
        Map<String, Object> all =
                Files.readAttributes(file, "unix:mode,uid,gid,lastModifiedTime,rdev", LinkOption.NOFOLLOW_LINKS);
        Function<String, Object> value = name -> Objects.requireNonNull(all.get(name));
        int mode = (int) value.apply("mode");
        return new Metadata(
                mode,
                (int) value.apply("uid"),
                (int) value.apply("gid"),
                ((FileTime) value.apply("lastModifiedTime")).toInstant(),
                (long) value.apply("rdev"),
                (mode & Inode.TYPE) == SYMBOLIC_LINK ? target(file) : "",
                withAttributes ? attributes(file) : Map.of());
    }

    private static String target(Path link) throws IOException {
        if (!Native.isAvailable()) {
            return Files.readSymbolicLink(link).toString();
        }
        ByteBuffer buffer = BUFFER.get();
        return text(buffer, checked(C.readlink(Tree.terminated(link), buffer, buffer.capacity()), link));
    }

    private static Map<String, String> attributes(Path file) throws IOException {
        byte[] path = Tree.terminated(file);
        ByteBuffer buffer = BUFFER.get();
        // The kernel would allocate a buffer of the given size, and most files have no attributes.
        long length = C.llistxattr(path, buffer, 0);
        if (length == 0 || (length < 0 && com.sun.jna.Native.getLastError() == EOPNOTSUPP)) {
            return Map.of();
        }
        Map<String, String> attributes = new TreeMap<>();
        for (String name : text(buffer, checked(C.llistxattr(path, buffer, buffer.capacity()), file))
                .split("\0")) {
            if (COPIED.matcher(name).matches()) {
                long size = C.lgetxattr(path, terminated(name), buffer, buffer.capacity());
                if (size >= 0 || com.sun.jna.Native.getLastError() != ENODATA) {
                    attributes.put(name, text(buffer, checked(size, file)));
                }
            }
        }
        return Collections.unmodifiableMap(attributes);
    }

    /** Opens a regular file; empty if the path is now something else, such as a FIFO, whose opening would block. */
    public static Optional<InputStream> openRegular(Path file) throws IOException {
        if (!Native.isAvailable()) {
            return Optional.of(Files.newInputStream(file));
        }
        int descriptor = checked(RawLibc.open(Tree.terminated(file), Libc.O_PATH_CLOEXEC), file);
        try {
            Path same = Path.of("/proc/self/fd/" + descriptor);
            return Files.isRegularFile(same) ? Optional.of(Files.newInputStream(same)) : Optional.empty();
        } finally {
            RawLibc.close(descriptor);
        }
    }

    public boolean isDirectory() {
        return (mode & Inode.TYPE) == Inode.DIRECTORY;
    }

    public boolean isFile() {
        return (mode & Inode.TYPE) == Inode.REGULAR;
    }

    /** Creates a symbolic link, a FIFO, a socket or a device file. */
    public void createSpecial(Path file) throws IOException {
        byte[] path = Tree.terminated(file);
        checked(
                (mode & Inode.TYPE) == SYMBOLIC_LINK
                        ? C.symlink(terminated(target), path)
                        : C.mknod(path, mode, device),
                file);
    }

    /** Applies this to an existing file of the same type. */
    public void applyTo(Path file) throws IOException {
        byte[] path = Tree.terminated(file);
        // The owner comes first, because changing it clears set-ID bits and capabilities.
        checked(C.lchown(path, uid, gid), file);
        for (String name : attributes(file).keySet()) {
            if (!attributes.containsKey(name) && !name.equals("security.selinux")) {
                checked(C.lremovexattr(path, terminated(name)), file);
            }
        }
        if ((mode & Inode.TYPE) != SYMBOLIC_LINK) {
            Files.setAttribute(file, "unix:mode", mode & ~Inode.TYPE);
        }
        for (Map.Entry<String, String> attribute : attributes.entrySet()) {
            byte[] value = attribute.getValue().getBytes(StandardCharsets.ISO_8859_1);
            checked(C.lsetxattr(path, terminated(attribute.getKey()), value, value.length, 0), file);
        }
        long[] times = {0, UTIME_OMIT, modified.getEpochSecond(), modified.getNano()};
        checked(C.utimensat(Libc.AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW), file);
    }

    private static String text(ByteBuffer bytes, int length) {
        return StandardCharsets.ISO_8859_1.decode(bytes.slice(0, length)).toString();
    }

    private static byte[] terminated(String text) {
        return (text + "\0").getBytes(StandardCharsets.ISO_8859_1);
    }

    private static int checked(long result, Path file) throws IOException {
        if (result >= 0) {
            return (int) result;
        }
        int error = com.sun.jna.Native.getLastError();
        throw error == Libc.ENOENT
                ? new NoSuchFileException(file.toString())
                : new IOException(file + ": errno " + error);
    }
}
