package sfo.ops.snapshot.files;

import java.io.IOException;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.path.Held;

/** A directory tree. Paths within it begin with a slash, and may have names that are not valid UTF-8. */
public record Tree(Path root) {
    public static final Path TOP = Path.of("/");

    public Path at(Path path) {
        return root.resolve(TOP.relativize(path));
    }

    public static Path parent(Path path) {
        return Objects.requireNonNullElse(path.getParent(), TOP);
    }

    /** The directories between the top and the path, outermost first. */
    public static List<Path> ancestors(Path path) {
        return Stream.iterate(parent(path), above -> !above.equals(TOP), Tree::parent)
                .sorted()
                .toList();
    }

    /** The first ancestor that exists and is not a directory, such as a symbolic link. */
    public Optional<Path> obstacle(Path path) throws IOException {
        for (Path above : ancestors(path)) {
            Inode inode = Inode.of(at(above));
            if (inode.exists() && !inode.isDirectory()) {
                return Optional.of(above);
            }
        }
        return Optional.empty();
    }

    /** The inode at the path, without following symbolic links. */
    public Inode find(Path path) throws IOException {
        return obstacle(path).isPresent() ? Inode.ABSENT : Inode.of(at(path));
    }

    /** The bytes of an absolute path, with a final zero. */
    public static byte[] terminated(Path path) {
        return Held.terminated(path);
    }

    /** The reverse of {@link #terminated}. The leading slash and the zero are optional. */
    public static Path path(byte[] bytes) {
        String escaped = HexFormat.of()
                .withPrefix("%")
                .formatHex(bytes)
                .replace("%00", "")
                .replace("%2f", "/");
        return Path.of(URI.create("file://" + (escaped.startsWith("/") ? "" : "/") + escaped));
    }

    /** Deletes a file or a whole directory, if it exists. */
    public static void delete(Path file, Cancellation cancellation) throws IOException, HostException {
        cancellation.check();
        if (Inode.of(file).isDirectory()) {
            try (DirectoryStream<Path> children = Files.newDirectoryStream(file)) {
                for (Path child : children) {
                    delete(child, cancellation);
                }
            }
        }
        Files.deleteIfExists(file);
    }

    public static void createPrivateDirectory(Path directory) throws IOException {
        Files.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
}
