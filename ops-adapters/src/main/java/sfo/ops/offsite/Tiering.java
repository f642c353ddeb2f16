package sfo.ops.offsite;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;

/** Implements auto-tier: selects files, archives them and removes them from the volume. */
public final class Tiering {
    private final Exec exec;
    private final Place place;
    private final Copying copying;

    public Tiering(Exec exec, Place place) {
        this.exec = exec;
        this.place = place;
        this.copying = new Copying(exec, place);
    }

    public List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException {
        copying.check(group, service);
        Path root = place.root(group, service.volume());
        String source = copying.source(group, service).toString();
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
        argv.addAll(List.of("-path", "*/" + Copying.LUN_LINKS, ")", "-prune", "-o", "-type", "f"));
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
                run(argv, "", call);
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

    public Moved move(String group, AutoService service, List<Seen> files, Call call) throws HostException {
        copying.check(group, service);
        Path from = copying.source(group, service);
        Destination to = Destination.parse(service.destination());
        Set<String> stored = new Archive(exec, to, place.keepsOwners()).store(from, unchanged(from, files, call), call);
        List<Seen> same = unchanged(from, files, call).stream()
                .filter(file -> stored.contains(file.path()))
                .toList();
        if (!same.isEmpty()) {
            for (Path side : place.sides(group, service.volume())) {
                String gone = absolute(side.resolve(service.path()), same);
                run(List.of("xargs", "--null", "rm", "--force", "--"), gone, call);
            }
            // Flush the deletions, or a failover could bring back files that the history reports as moved.
            flush(parents(from, same), call);
        }
        long bytes = same.stream().mapToLong(Seen::bytes).sum();
        return new Moved(same.size(), bytes, files.size() - same.size());
    }

    /**
     * Flushes the directories. Ignores a missing directory, because a client may have removed it once it became empty.
     */
    private void flush(String directories, Call call) throws HostException {
        Exec.Output output = exec.run(call, List.of("xargs", "--null", "sync", "--"), directories);
        boolean onlyRemoved = !output.err().isBlank()
                && output.err().lines().allMatch(line -> line.endsWith(": No such file or directory"));
        if (!output.ok() && !onlyRemoved) {
            throw Rsync.failure("sync", output);
        }
    }

    private static String absolute(Path folder, List<Seen> files) {
        return files.stream().map(f -> folder + "/" + f.path()).collect(Collectors.joining("\0"));
    }

    private static String parents(Path folder, List<Seen> files) {
        return files.stream()
                .map(file -> folder + "/" + file.path())
                .map(path -> path.substring(0, path.lastIndexOf('/')))
                .distinct()
                .collect(Collectors.joining("\0"));
    }

    private List<Seen> unchanged(Path folder, List<Seen> files, Call call) throws HostException {
        Map<String, Seen> now = now(folder, files, call);
        return files.stream().filter(file -> file.equals(now.get(file.path()))).toList();
    }

    /** Reads the files' current sizes and times. Deleted files are omitted. */
    private Map<String, Seen> now(Path folder, List<Seen> files, Call call) throws HostException {
        List<String> argv = List.of("xargs", "--null", "stat", "--printf=%s %.9Y %n\\0", "--");
        String said = exec.run(call, argv, absolute(folder, files)).out();
        Map<String, Seen> found = new HashMap<>();
        for (String entry : said.split("\0")) {
            seen(entry).ifPresent(s -> {
                String path = s.path().substring(Math.min(s.path().length(), (folder + "/").length()));
                found.put(path, new Seen(path, s.bytes(), s.modified()));
            });
        }
        return found;
    }

    private void run(List<String> argv, String stdin, Call call) throws HostException {
        Exec.Output output = exec.run(call, argv, stdin);
        if (!output.ok()) {
            throw Rsync.failure(argv.get(0), output);
        }
    }
}
