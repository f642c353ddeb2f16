package sfo.ops.path;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.sun.jna.Native;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * A file or directory that was reached without following a client's symbolic link, and that no later rename or link can
 * replace. It keeps its file system busy until it is closed.
 */
public final class Held implements AutoCloseable {
    private static final int MAX_LINKS = 40;
    private static final Path SELF = Path.of("/proc/self");
    /** Nothing exists below this, so converting such a path to a URI reads no disk. */
    private static final Path NOWHERE = Path.of("/dev/null");

    private static final Charset FILE_NAMES = Charset.forName(System.getProperty("sun.jnu.encoding"));
    /** False only for the embedded adapters, whose clients cannot create links. */
    private static final boolean HAS_DESCRIPTORS = hasDescriptors();

    /** A name in the path is a symbolic link that must not be followed, or was replaced while it was being opened. */
    public static final class Redirected extends FileSystemException {
        private static final long serialVersionUID = 1L;

        private Redirected(Path name, String reason) {
            super(name.toString(), null, reason);
        }

        @Override
        public String getMessage() {
            return getFile() + " " + getReason();
        }
    }

    /** Is called with each name of a path before it is opened, and may create it. */
    @FunctionalInterface
    public interface Step {
        void before(Path entry) throws IOException;
    }

    private final int descriptor;
    private final Path path;

    private Held(int descriptor, Path path) {
        this.descriptor = descriptor;
        this.path = path;
    }

    private static boolean hasDescriptors() {
        try {
            return Files.isDirectory(SELF.resolve("fd")) && Native.LONG_SIZE == Long.BYTES;
        } catch (LinkageError noLibrary) {
            return false;
        }
    }

    /** Holds a configured path; see {@link #resolve}. */
    public static Held open(Path root, String path) throws IOException {
        return exactly(root, resolve(root, path), entry -> {});
    }

    /** Holds a path that has no symbolic link below {@code root}, which clients must not be able to change. */
    public static Held exactly(Path root, Path relative, Step step) throws IOException {
        Held at = root.equals(root.getRoot()) ? new Held(-1, root) : entry(root.resolve("."));
        for (Path name : relative.normalize()) {
            if (!name.toString().isEmpty()) {
                try (Held parent = at) {
                    step.before(parent.path.resolve(name));
                    at = entry(parent.path.resolve(name));
                }
            }
        }
        return at;
    }

    /** Holds an entry of a directory that is itself held, or out of the clients' reach. */
    public static Held entry(Path file) throws IOException {
        BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class, NOFOLLOW_LINKS);
        Path name = Objects.requireNonNullElse(file.getFileName(), file);
        if (found.isSymbolicLink()) {
            throw new Redirected(name, "is a symbolic link, not a directory or a file");
        }
        if (!HAS_DESCRIPTORS) {
            return new Held(-1, file);
        }
        Path descriptors = SELF.toRealPath().resolve("fd");
        int descriptor = RawLibc.open(terminated(file.toAbsolutePath()), Libc.O_PATH_CLOEXEC);
        if (descriptor < 0) {
            int error = Native.getLastError();
            throw Files.notExists(file)
                    ? new NoSuchFileException(file.toString())
                    : new IOException(file + ": errno " + error);
        }
        Held held = new Held(descriptor, descriptors.resolve(Integer.toString(descriptor)));
        try {
            if (!Files.getAttribute(held.path, "fileKey").equals(found.fileKey())) {
                throw new Redirected(name, "was replaced meanwhile");
            }
            return held;
        } catch (IOException e) {
            held.close();
            throw e;
        }
    }

    /**
     * Resolves the symbolic links in a configured path, which need not exist. Only an administrator's links are
     * followed: they belong to root, and lead neither out of {@code root} nor into {@code .sfo}.
     *
     * @return the path from {@code root}
     */
    public static Path resolve(Path root, String path) throws IOException {
        Path top = root.toRealPath();
        Deque<Path> names = new ArrayDeque<>();
        Path.of(path).forEach(names::add);
        Path at = top;
        for (int links = 0; !names.isEmpty(); ) {
            Path next = at.resolve(names.remove()).normalize();
            if (!Files.isSymbolicLink(next)) {
                at = next;
                continue;
            }
            if (!isOurs(next)) {
                throw new Redirected(
                        next,
                        "is a symbolic link that does not belong to root; remove it, or accept it with chown -h root");
            }
            if (++links > MAX_LINKS) {
                throw new Redirected(next, "is in a loop of symbolic links");
            }
            Path target = Files.readSymbolicLink(next);
            for (int index = target.getNameCount() - 1; index >= 0; index--) {
                names.push(target.getName(index));
            }
            at = target.isAbsolute() ? Path.of("/") : at;
        }
        if (!at.startsWith(top)) {
            throw new Redirected(root.resolve(path), "is a symbolic link to " + at + ", outside " + top);
        }
        if (isInRecords(top.relativize(at)) && !isInRecords(Path.of(path))) {
            throw new Redirected(root.resolve(path), "is a symbolic link to " + at + ", among the agent's records");
        }
        return top.relativize(at);
    }

    /** Why {@link #resolve} refuses the path, if it does. */
    public static Optional<String> fault(Path root, String path) {
        try {
            resolve(root, path);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isInRecords(Path path) {
        return ("/" + path + "/").contains("/.sfo/");
    }

    /** Whether root or the agent's account owns the file. Does not follow a symbolic link. */
    public static boolean isOurs(Path file) throws IOException {
        Object owner = Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS);
        return !HAS_DESCRIPTORS || owner.equals(0) || owner.equals(Files.getAttribute(SELF, "unix:uid"));
    }

    /** The bytes of an absolute path, with a final zero. */
    public static byte[] terminated(Path path) {
        String text = path.normalize().toString();
        if (text.indexOf('\uFFFD') < 0) {
            return (text + "\0").getBytes(FILE_NAMES);
        }
        // Only a URI has the bytes that Java cannot decode. It is slow, because it costs a failed stat(2).
        String escaped = NOWHERE.resolve(Path.of("/").relativize(path))
                .toUri()
                .getRawPath()
                .substring(NOWHERE.toString().length());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int at = 0; at < escaped.length(); at += escaped.charAt(at) == '%' ? 3 : 1) {
            bytes.write(
                    escaped.charAt(at) == '%' ? HexFormat.fromHexDigits(escaped, at + 1, at + 3) : escaped.charAt(at));
        }
        bytes.write(0);
        return bytes.toByteArray();
    }

    /** The reverse of {@link #terminated}. The leading slash and the zero are optional. */
    public static Path fromBytes(byte[] bytes) {
        String text = new String(bytes, FILE_NAMES);
        if (text.indexOf('\uFFFD') < 0) {
            return Path.of("/", text.replace("\0", ""));
        }
        String escaped = HexFormat.of()
                .withPrefix("%")
                .formatHex(bytes)
                .replace("%00", "")
                .replace("%2f", "/");
        return Path.of(URI.create("file://" + (escaped.startsWith("/") ? "" : "/") + escaped));
    }

    /**
     * The path of what is held, also for the agent's commands. It is itself a link, so use it without
     * {@code NOFOLLOW_LINKS}; its entries need that option.
     */
    public Path path() {
        return path;
    }

    @Override
    public void close() {
        if (descriptor >= 0) {
            RawLibc.close(descriptor);
        }
    }
}
