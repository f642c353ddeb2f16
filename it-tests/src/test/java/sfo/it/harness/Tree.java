package sfo.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files of an embedded host and their content, read without the product. */
public final class Tree {
    private static final Pattern CLAIM = Pattern.compile("\"claim\"\\s*:\\s*\\{[^}]*}");
    /** Matches the export field in the state of a replica that has lost its primary. */
    private static final Pattern EXPORT = Pattern.compile("\"export\":\"[^\"]*\",\"peer\":\"\"");

    /** The fields that differ between two connections of one mirror. */
    private static final Pattern MIRROR = Pattern.compile("\"(export|since)\":\"[^\"]*\"|\"peerBoot\":\\d+");

    /** A temporary file that a killed process has left. Nothing reads it. */
    private static final Pattern HALF_WRITTEN = Pattern.compile(".*/\\.[^/]+\\.new");

    private final NavigableMap<String, String> files;

    private Tree(NavigableMap<String, String> files) {
        this.files = files;
    }

    public static Tree of(Path root) {
        NavigableMap<String, String> files = new TreeMap<>();
        try (Stream<Path> walk = Files.walk(root)) {
            for (Path file : walk.filter(Files::isRegularFile).toList()) {
                String name = root.relativize(file).toString();
                if (!name.startsWith("faults/") && !HALF_WRITTEN.matcher(name).matches()) {
                    files.put(name, Files.readString(file, StandardCharsets.ISO_8859_1));
                }
            }
        } catch (NoSuchFileException e) {
            return of(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Tree(files);
    }

    /** Ignores what a rollback need not restore (I2): a replica's content, its highest claim and its unused export. */
    private Tree afterRollback() {
        return replicas(Tree::unclaimed);
    }

    /** Ignores the same as {@code afterRollback()}, and also the fields that change when a mirror reconnects. */
    public Tree afterUndo() {
        return replicas(text -> MIRROR.matcher(unclaimed(text)).replaceAll("ANY"));
    }

    private Tree replicas(UnaryOperator<String> normalize) {
        NavigableMap<String, String> rest = new TreeMap<>();
        files.forEach((name, text) -> {
            if (!name.contains("/data/")) {
                boolean record = name.endsWith("/record.json") || name.startsWith("run/mirrors/");
                rest.put(name, record ? normalize.apply(text) : text);
            }
        });
        return new Tree(rest);
    }

    /** Ignores the runtime state. */
    public Tree afterBoot() {
        NavigableMap<String, String> rest = new TreeMap<>();
        files.forEach((name, text) -> {
            if (!name.startsWith("run/")) {
                rest.put(name, text);
            }
        });
        return new Tree(rest);
    }

    private static String unclaimed(String text) {
        return EXPORT.matcher(CLAIM.matcher(text).replaceAll("\"claim\":ANY")).replaceAll("\"export\":ANY");
    }

    /** One line for each file that differs; empty if they are equal. */
    public List<String> differences(Tree other) {
        List<String> lines = new ArrayList<>();
        files.forEach((name, text) -> {
            String now = other.files.get(name);
            if (now == null) {
                lines.add("gone: " + name + " " + text);
            } else if (!now.equals(text)) {
                lines.add("changed: " + name + " " + text + " -> " + now);
            }
        });
        other.files.forEach((name, text) -> {
            if (!files.containsKey(name)) {
                lines.add("new: " + name + " " + text);
            }
        });
        return lines;
    }

    public void assertUnchangedIn(Tree later) {
        assertThat(files).as("files of the host").isNotEmpty();
        assertThat(differences(later)).as("changes to the host").isEmpty();
    }

    public void assertRolledBackIn(Tree later) {
        afterRollback().assertUnchangedIn(later.afterRollback());
    }
}
