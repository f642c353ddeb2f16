package sfo.ops.offsite;

import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/**
 * The destination of auto-tier. It may hold the only copy of a file, so nothing in it is replaced or renamed. If a
 * different file already exists at a path, the new file is stored under the same relative path in a conflict directory.
 */
final class Archive {
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final int MAX_CONFLICTS = 10_000;
    /** Text that the remote shell prints to show that it ran. It is absent if the SSH key is restricted to rsync. */
    private static final String SHELL_MARKER = "sfo-flush";

    private static final int COMMAND_NOT_FOUND = 127;
    private static final int SSH_FAILED = 255;

    private final Exec exec;
    private final Destination to;
    private final Rsync rsync;

    Archive(Exec exec, Destination to, boolean keepsOwners) {
        this.exec = exec;
        this.to = to;
        this.rsync = new Rsync(exec, to, keepsOwners);
    }

    /** Returns the paths of the files that now have a verified and flushed copy. */
    Set<String> store(Path from, List<Seen> files, Call call) throws HostException {
        Set<String> stored = new HashSet<>();
        List<Seen> conflicts = storeIn("", from, files, stored, call);
        // The conflict directory's name depends only on the files, so a repeated run finds the copies that an
        // interrupted run made.
        Instant newest = conflicts.stream()
                .map(Seen::modified)
                .max(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
        String directory = "/sfo-conflict-" + STAMP.format(newest);
        for (int number = 1; !conflicts.isEmpty(); number++) {
            if (number > MAX_CONFLICTS) {
                throw new HostException("cannot archive " + conflicts.get(0).path() + ": its path already exists in "
                        + MAX_CONFLICTS + " directories named " + to.text() + directory
                        + "*. Rename the file or move those directories.");
            }
            conflicts = storeIn(directory + (number == 1 ? "" : "-" + number), from, conflicts, stored, call);
        }
        return stored;
    }

    /** Adds the verified files to {@code stored}, and returns those whose path is taken by something else. */
    private List<Seen> storeIn(String directory, Path from, List<Seen> files, Set<String> stored, Call call)
            throws HostException {
        if (files.isEmpty()) {
            return List.of();
        }
        String target = to.text() + directory;
        List<String> paths = files.stream().map(Seen::path).toList();
        Set<String> unobstructed = rsync.unobstructed(from, target, paths, call);
        if (to.kind() == Destination.Kind.DAEMON && !rsync.fsyncs()) {
            throw cannotFlush("use an SSH destination");
        }
        List<String> reachable = paths.stream()
                .filter(path -> unobstructed.containsAll(parents(path)))
                .toList();
        List<String> absent = reachable.stream().filter(unobstructed::contains).toList();
        if (!absent.isEmpty()) {
            rsync.copyNew(from, target, absent, call);
        }
        List<String> verified = rsync.identical(from, target, reachable, call);
        if (!verified.isEmpty() && to.kind() != Destination.Kind.DAEMON) {
            flush(directory, verified, call);
        }
        stored.addAll(verified);
        Set<String> copied = Set.copyOf(absent);
        return files.stream()
                .filter(file -> !stored.contains(file.path()) && !copied.contains(file.path()))
                .toList();
    }

    private static List<String> parents(String path) {
        List<String> parents = new ArrayList<>();
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            parents.add(path.substring(0, slash + 1));
        }
        return parents;
    }

    /**
     * Flushes the destination. This is needed even with {@code --fsync}, which covers neither directories nor the files
     * of an earlier run.
     */
    private void flush(String directory, List<String> files, Call call) throws HostException {
        boolean remote = to.host().isPresent();
        String root = remote ? to.text().substring(to.text().indexOf(":/") + 1) : to.text();
        Set<String> paths = new LinkedHashSet<>();
        for (String file : files) {
            paths.add(root + directory + "/" + file);
            parents(directory + "/" + file).forEach(parent -> paths.add(root + parent));
        }
        List<String> argv = new ArrayList<>(SnapshotVolume.at(to));
        if (remote) {
            argv.addAll(List.of("echo", SHELL_MARKER, "&&"));
        }
        argv.addAll(List.of("xargs", "-0", "sync"));
        Exec.Output output = exec.run(call, argv, String.join("\0", paths));
        boolean restricted = remote
                && output.exit() != SSH_FAILED
                && (output.exit() == COMMAND_NOT_FOUND || output.out().lines().noneMatch(SHELL_MARKER::equals));
        if (restricted && !rsync.fsyncs()) {
            throw cannotFlush("allow the SSH key to run xargs and sync");
        }
        if (!restricted && !output.ok()) {
            throw Rsync.failure("flushing " + to.text(), output);
        }
    }

    private HostException cannotFlush(String alternative) {
        return new HostException(
                "cannot flush files to disk at " + to.text() + ": rsync rejects --fsync. The source files were kept."
                        + " Install rsync 3.2.4 or later on both hosts, or " + alternative + ".");
    }
}
