package sfo.ops.offsite;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.path.Held;
import sfo.ops.snapshot.VolumeGuard;
import sfo.ops.snapshot.files.Removal;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.quota.VolumeLimits;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;

/** Implements auto-tier: selects files, archives them and removes them from the volume. */
public record Tiering(Exec exec, Place place, VolumeGuard guard, Copying copying) {
    private static Path directory(Path root, AutoService service) throws HostException {
        return Io.TERSE.get("path \"" + service.path() + "\"", () -> Held.resolve(root, service.path()));
    }

    public List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException {
        copying.check(group, service);
        Path root = place.root(group, service.volume());
        String source = root.resolve(directory(root, service)).toString();
        SourceTree tree = copying.tree(group, service, call);
        List<String> argv = new ArrayList<>(List.of("find", source));
        for (String child : tree.below(List.of())) {
            String path = tree.directory().isEmpty() ? child : tree.directory() + "/" + child;
            // Skip read-only child subvolumes and datasets, such as snapshots, because files cannot be moved out of
            // them.
            if (Copying.OWN_AND_LUNS.stream().noneMatch(own -> SourceTree.contains(own, path))
                    && exec.run(call, "test", "-w", source + "/" + child).ok()) {
                argv.add(source + "/" + child);
            }
        }
        argv.addAll(List.of("-xdev", "("));
        for (String own : Copying.OWN_AND_LUNS) {
            argv.addAll(List.of("-path", root.resolve(own).toString(), "-o"));
        }
        argv.addAll(List.of("-path", "*/.sfo", ")", "-prune", "-o", "-type", "f"));
        if (service.selection().days() > 0) {
            argv.addAll(List.of("-mmin", "+" + (service.selection().days() * 1440L - 1)));
        }
        if (service.selection().bytes() > 0) {
            argv.addAll(List.of("-size", "+" + (service.selection().bytes() - 1) + "c"));
        }
        try {
            // Use a file, because the list may exceed the limit on a command's output.
            Path list = Files.createTempFile("sfo-tier-", ".list");
            try {
                argv.addAll(List.of("-fprintf", list.toString(), "%s %T@ %p\\0"));
                Rsync.runTool(exec, argv, call);
                return read(list, source, fits, most);
            } finally {
                Files.delete(list);
            }
        } catch (IOException e) {
            throw new HostException("cannot list the files of " + service.name() + ": " + e.getMessage(), e);
        }
    }

    private static List<Seen> read(Path list, String source, Predicate<Seen> fits, int most) throws IOException {
        List<Seen> found = new ArrayList<>();
        StringBuilder entry = new StringBuilder();
        try (BufferedReader reader = new BufferedReader(
                new java.io.InputStreamReader(Files.newInputStream(list), java.nio.charset.StandardCharsets.UTF_8))) {
            for (int c = reader.read(); c >= 0 && found.size() < most; c = reader.read()) {
                if (c != 0) {
                    entry.append((char) c);
                } else {
                    seen(entry.toString())
                            .map(file ->
                                    new Seen(file.path().substring(source.length() + 1), file.bytes(), file.modified()))
                            .filter(fits)
                            .ifPresent(found::add);
                    entry.setLength(0);
                }
            }
        }
        return found;
    }

    /**
     * Parses {@code BYTES SECONDS.FRACTION NAME}. Skips a name that is not UTF-8, because it could not be passed to a
     * tool.
     */
    private static Optional<Seen> seen(String entry) {
        String[] words = entry.split(" ", 3);
        String[] time = words.length == 3 ? words[1].split("\\.", 2) : new String[0];
        if (time.length == 0 || words[2].indexOf('\uFFFD') >= 0) {
            return Optional.empty();
        }
        try {
            String nanos = time.length == 2 ? (time[1] + "000000000").substring(0, 9) : "0";
            Instant modified = Instant.ofEpochSecond(Long.parseLong(time[0]), Long.parseLong(nanos));
            return Optional.of(new Seen(words[2], Long.parseLong(words[0]), modified));
        } catch (NumberFormatException | DateTimeException e) {
            return Optional.empty();
        }
    }

    /** The caller must have the volume's lock. */
    public Moved move(String group, AutoService service, List<Seen> files, Call call) throws HostException {
        copying.check(group, service);
        List<Path> sides = place.sides(group, service.volume());
        Path root = place.root(group, service.volume());
        Path directory = Tree.TOP.resolve(directory(root, service));
        return Io.TYPED.get("cannot move the files of " + service.name(), () -> {
            List<Seen> moved = guard.confined(
                    group,
                    service.volume(),
                    call,
                    live -> move(new VolumeLimits(root), live, directory, service, files, call));
            for (Path replica : sides.subList(1, sides.size())) {
                for (Seen file : moved) {
                    Files.deleteIfExists(new Tree(replica).at(directory.resolve(file.path())));
                }
            }
            return new Moved(moved.size(), moved.stream().mapToLong(Seen::bytes).sum(), files.size() - moved.size());
        });
    }

    private List<Seen> move(
            VolumeLimits limits, Tree live, Path directory, AutoService service, List<Seen> files, Call call)
            throws IOException, HostException {
        try (Removal removal = new Removal(live)) {
            // A file must be closed before it is copied too, because writes to a mapping need not change its times.
            Map<Seen, Removal.Version> closed = new LinkedHashMap<>();
            for (Seen file : files) {
                removal.closed(directory.resolve(file.path()))
                        .filter(now -> file.equals(
                                new Seen(file.path(), now.size(), now.metadata().modified())))
                        .ifPresent(version -> closed.put(file, version));
            }
            Set<String> stored = new Archive(exec, Destination.parse(service.destination()), place.keepsOwners())
                    .store(live.at(directory), List.copyOf(closed.keySet()), call);
            closed.keySet().removeIf(file -> !stored.contains(file.path()));
            // Moving a file out of the clients' reach needs room in its quota.
            Set<Path> deleted = limits.without(
                    closed.keySet().stream()
                            .map(file -> directory.resolve(file.path()))
                            .toList(),
                    () -> remove(removal, live, directory, closed, call));
            return files.stream()
                    .filter(file -> deleted.contains(directory.resolve(file.path())))
                    .toList();
        }
    }

    /** Deletes the files that are still closed and of these versions, and returns their paths. */
    private Set<Path> remove(Removal removal, Tree live, Path directory, Map<Seen, Removal.Version> files, Call call)
            throws IOException, HostException {
        try {
            Set<String> parents = new TreeSet<>();
            for (Map.Entry<Seen, Removal.Version> file : files.entrySet()) {
                Path path = directory.resolve(file.getKey().path());
                if (removal.withdraw(path, file.getValue())) {
                    parents.add(live.at(Tree.parent(path)).toString());
                }
            }
            flush(parents, call);
            return removal.discard();
        } finally {
            removal.putBack();
        }
    }

    /**
     * Flushes the directories, or a failover could bring back files that the history reports as moved. A client may have
     * removed or replaced a directory once it became empty.
     */
    private void flush(Set<String> directories, Call call) throws HostException {
        Exec.Output output = exec.run(
                call,
                List.of("xargs", "--null", "--no-run-if-empty", "sync", "--data", "--"),
                String.join("\0", directories));
        if (output.ok()) {
            return;
        }
        Set<String> remaining = new HashSet<>(directories);
        if (remaining.removeIf(directory -> !Files.isDirectory(Path.of(directory)))) {
            flush(remaining, call);
        } else {
            throw Rsync.failure("sync", output);
        }
    }
}
