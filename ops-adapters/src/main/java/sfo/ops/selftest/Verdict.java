package sfo.ops.selftest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The stored result of a self-test. It holds for as long as none of the tested code changes.
 *
 * @param libraries the checksum of our libraries
 * @param files the {@link #stamp} of the server's program and of each library that it loaded, by path
 * @param failures the checks that failed
 */
record Verdict(String libraries, Map<String, String> files, List<String> failures) {
    boolean holdsFor(String currentLibraries, Path program) {
        return libraries.equals(currentLibraries)
                && files.containsKey(program.toString())
                && files.entrySet().stream()
                        .allMatch(file -> stamp(Path.of(file.getKey())).equals(file.getValue()));
    }

    /** The file's size and modification time; empty if it is missing. */
    static String stamp(Path file) {
        try {
            BasicFileAttributes status = Files.readAttributes(file, BasicFileAttributes.class);
            return status.size() + " " + status.lastModifiedTime().to(TimeUnit.SECONDS);
        } catch (IOException missing) {
            return "";
        }
    }
}
