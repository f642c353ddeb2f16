package sfo.ops.share.importer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.SavedText;

/** Reads the files of one import and resolves their include directives. */
final class SourceFiles {
    private static final int MAX_KIB = 512;
    private static final int MAX_TOTAL_MIB = 2;
    private static final int MAX_INCLUDES = 10_000;
    private static final int MAX_DEPTH = 50;

    private final List<Path> named;
    private final Set<Path> included = new HashSet<>();
    private int includes;
    private int depth;
    private long bytesRead;

    SourceFiles(List<Path> files) {
        Map<Path, Path> distinct = new LinkedHashMap<>();
        files.forEach(file -> distinct.putIfAbsent(identity(file), file));
        named = List.copyOf(distinct.values());
    }

    /** The files on the command line, each once. */
    List<Path> named() {
        return named;
    }

    boolean wasIncluded(Path file) {
        return included.contains(identity(file));
    }

    /**
     * Passes an included file and its text to the parser. If the file is missing, a file of the same name from the
     * command line is used, because files copied from another server are rarely at their old path.
     *
     * @return false if the file does not exist
     */
    boolean include(Path from, String target, BiConsumer<Path, String> parser) {
        Path file = resolve(from, target);
        if (!Files.isRegularFile(file)) {
            Path name = file.getFileName();
            List<Path> copies = named.stream()
                    .filter(other -> !other.equals(from) && other.getFileName().equals(name))
                    .toList();
            if (copies.size() != 1) {
                return false;
            }
            file = copies.get(0);
        }
        if (++depth > MAX_DEPTH || ++includes > MAX_INCLUDES) {
            throw new Invalid("file", file, "no include loop, and at most " + MAX_INCLUDES + " includes");
        }
        included.add(identity(file));
        parser.accept(file, text(file));
        depth--;
        return true;
    }

    static Path resolve(Path from, String target) {
        try {
            return from.toAbsolutePath().resolveSibling(target);
        } catch (InvalidPathException e) {
            throw new Invalid("file", from, "a valid path in each include (" + e.getMessage() + ")");
        }
    }

    /** The error for a share whose settings may be in an included file that could not be read. */
    static Invalid unreadInclude(String target) {
        return new Invalid(
                "include",
                target,
                "an existing file with a fixed name, because it may restrict this share. Add a copy of the file to the command, or remove the line");
    }

    /** The text without a byte order mark, with Unix line endings. */
    String text(Path file) {
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > MAX_KIB << 10) {
                throw missing(file);
            }
            byte[] bytes = Files.readAllBytes(file);
            bytesRead += bytes.length;
            if (bytesRead > MAX_TOTAL_MIB << 20) {
                throw new Invalid(
                        "file",
                        file,
                        "at most " + MAX_TOTAL_MIB + " MiB in all files and their includes; import them in parts");
            }
            return SavedText.of(bytes);
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static Path identity(Path file) {
        if (!Files.isRegularFile(file)) {
            throw missing(file);
        }
        try {
            return file.toRealPath();
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static Invalid missing(Path file) {
        return new Invalid("file", file, "an existing file of at most " + MAX_KIB + " KiB");
    }

    static Invalid unreadable(Path file, IOException cause) {
        return new Invalid("file", file, "a file that the agent can read (" + cause + ")");
    }
}
