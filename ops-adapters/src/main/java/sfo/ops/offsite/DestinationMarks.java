package sfo.ops.offsite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/**
 * Reads and writes the marks that record which volumes write to an rsync destination. A mark is an empty directory
 * below {@code .sfo}, where no released version's sync deletes it. Only rsync is used, because the destination might
 * not offer a shell.
 */
final class DestinationMarks {
    static final String DIRECTORY = ".sfo/copy-of/";

    private static final Set<String> NOT_DATA = Set.of(".", ".sfo", "lost+found", ".zfs", SnapshotVolume.FOLDER);
    static final Pattern DELETED = Pattern.compile("(?m)^\\*deleting +(.+?)/?$");
    static final Pattern LISTED = Pattern.compile("(?m)^\\S{10} +[\\d,.]+ \\S+ \\S+ (.+)$");

    private final Rsync rsync;
    private final String target;

    DestinationMarks(Exec exec, Destination to) {
        this.rsync = new Rsync(exec, to, false);
        this.target = to.text() + "/";
    }

    List<String> read(Call call) throws HostException {
        return list(List.of("--include=/.sfo/", "--include=/" + DIRECTORY + "***", "--exclude=*"), call).stream()
                .filter(path -> path.startsWith(DIRECTORY))
                .map(path -> path.substring(DIRECTORY.length()))
                .sorted()
                .toList();
    }

    boolean hasData(Call call) throws HostException {
        return list(List.of("--filter=-p /*/*"), call).stream()
                .anyMatch(path -> !NOT_DATA.contains(path.split("/", 2)[0]));
    }

    List<String> list(List<String> filters, Call call) throws HostException {
        Exec.Output listing = rsync.attempt(with(filters, "--list-only", "--", target), "", call);
        if (listing.ok()) {
            return paths(LISTED, listing.out());
        }
        // The destination may be write-only, or not exist yet. List it with a dry-run upload, which reports
        // every file that it would delete.
        return paths(DELETED, upload(List.of(), with(filters, "--dry-run", "--delete", "--itemize-changes"), call));
    }

    static List<String> paths(Pattern line, String output) {
        return line.matcher(output).results().map(found -> found.group(1)).toList();
    }

    /** Adds a mark and removes those in {@code replaced}. */
    void write(String mark, List<String> replaced, Call call) throws HostException {
        List<String> options = new ArrayList<>(List.of("--include=/.sfo/", "--include=/" + DIRECTORY));
        with(replaced, mark).forEach(name -> options.add("--include=/" + DIRECTORY + name));
        options.add("--exclude=*");
        upload(List.of(DIRECTORY + mark), replaced.isEmpty() ? options : with(options, "--delete"), call);
    }

    String upload(List<String> directories, List<String> options, Call call) throws HostException {
        try (var scratch = new ScratchDirectory(Files.createTempDirectory("sfo-marks-"))) {
            Path tree = scratch.path().resolve("tree");
            Files.createDirectories(tree.resolve(DIRECTORY));
            // Keep the directory private, because a restore copies its mode to the volume's own .sfo.
            RunFiles.folder(tree.resolve(".sfo"), "rwx------");
            for (String directory : directories) {
                Files.createDirectories(tree.resolve(directory));
            }
            return rsync.run(
                    with(options, "--no-perms", "--no-owner", "--no-group", "--no-times", "--", tree + "/", target),
                    call);
        } catch (IOException e) {
            throw new HostException("cannot prepare the mark for " + target + ": " + e, e);
        }
    }

    private static List<String> with(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }
}
