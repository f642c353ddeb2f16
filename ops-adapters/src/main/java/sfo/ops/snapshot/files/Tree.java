package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.text.Normalizer;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.path.Held;

/** A directory tree. Paths within it begin with a slash, and may have names that are not valid UTF-8. */
public record Tree(Path root) {
    public static final Path TOP = Path.of("/");

    private static final Pattern ESCAPE = Pattern.compile("\\\\x(5C|[89A-F][0-9A-F])");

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
        return Held.fromBytes(bytes);
    }

    /** The path as text that {@link #named} accepts. A byte that is not valid UTF-8 is written as {@code \xE9}. */
    public static String text(Path path) {
        byte[] bytes = terminated(TOP.resolve(path));
        int start = path.isAbsolute() ? 0 : 1;
        ByteBuffer rest = ByteBuffer.wrap(bytes, start, bytes.length - 1 - start);
        StringBuilder text = new StringBuilder();
        while (rest.hasRemaining()) {
            CharBuffer valid = CharBuffer.allocate(rest.remaining());
            CoderResult result = StandardCharsets.UTF_8.newDecoder().decode(rest, valid, true);
            // A backslash of the name itself must not be taken for an escape.
            text.append(ESCAPE.matcher(valid.flip()).replaceAll("\\\\x5Cx$1"));
            if (result.isError()) {
                text.append("\\x").append(HexFormat.of().withUpperCase().toHexDigits(rest.get()));
            }
        }
        return text.toString();
    }

    /** The reverse of {@link #text}, for a path that begins with a slash. */
    public static Path named(String text) {
        String bytes = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return !ESCAPE.matcher(text).find()
                ? Path.of(text)
                : path(ESCAPE.matcher(bytes)
                        .replaceAll(escape ->
                                Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(escape.group(1)))))
                        .getBytes(StandardCharsets.ISO_8859_1));
    }

    /** The path, or else its nearest ancestor, that can be an argument of a command. */
    public static String plainPart(String path) {
        Matcher escape = ESCAPE.matcher(path);
        return escape.find() ? path.substring(0, Math.max(1, path.lastIndexOf('/', escape.start()))) : path;
    }

    /** The existing path whose names look the same, because macOS stores an accented letter as two characters. */
    public Optional<Path> lookAlike(Path path) throws IOException {
        Path found = TOP;
        for (Path name : path) {
            Path above = found;
            List<Path> spellings = Stream.concat(
                            Stream.of(text(name)),
                            Stream.of(Normalizer.Form.NFD, Normalizer.Form.NFC)
                                    .map(form -> Normalizer.normalize(text(name), form)))
                    .map(spelling -> above.resolve(TOP.relativize(named("/" + spelling))))
                    .toList();
            int index = 0;
            while (index < spellings.size() && !find(spellings.get(index)).exists()) {
                index++;
            }
            if (index == spellings.size()) {
                return Optional.empty();
            }
            found = spellings.get(index);
        }
        return Optional.of(found);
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
