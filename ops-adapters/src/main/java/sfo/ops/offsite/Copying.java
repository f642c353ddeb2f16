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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Exec;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;

/**
 * Implements auto-sync and auto-tier with rsync. This process never opens the files; their names pass through find,
 * rsync and xargs.
 */
public final class Copying {
    /** Directories that are never copied: the agent's state, which includes users and secrets, and the snapshots. */
    static final List<String> OWN = List.of(".sfo", SnapshotVolume.FOLDER);
    /** The directory of LUN files. A copy of a LUN is useless if it is taken while initiators write. */
    private static final String LUNS = "luns";

    private static final List<String> OWN_AND_LUNS =
            Stream.concat(OWN.stream(), Stream.of(LUNS)).toList();

    /**
     * The directory of the agent's hard links to LUN files. Each nested subvolume or dataset has a separate directory.
     */
    static final String LUN_LINKS = ".sfo/luns";

    /** An itemized change that deletes or overwrites something. */
    private static final Pattern LOSS = Pattern.compile("^(\\*deleting|[<>]f)");

    private final Exec exec;
    private final Place place;

    public Copying(Exec exec, Place place) {
        this.exec = exec;
        this.place = place;
    }

    public static List<String> lacks() {
        return Exec.find("rsync").isPresent() ? List.of() : List.of("the command rsync: apt-get install rsync");
    }

    private Path source(String group, AutoService service) throws HostException {
        Path root = place.root(group, service.volume());
        Path folder = root.resolve(service.path());
        try {
            if (!Files.isDirectory(folder)) {
                throw new HostException("path \"" + service.path() + "\": expected a directory on volume "
                        + service.volume() + "; the directory does not exist");
            }
            if (!folder.toRealPath().startsWith(root.toRealPath())) {
                throw new HostException("path \"" + service.path() + "\": expected a directory on volume "
                        + service.volume() + "; the path resolves to a location outside the volume");
            }
            return folder;
        } catch (IOException e) {
            throw new HostException("cannot access " + folder + ": " + e.getMessage(), e);
        }
    }

    /**
     * Checks the tools and the destination. A missing directory is not created: if its disk is not mounted, the copy
     * would fill the parent file system.
     */
    public void check(String group, AutoService service) throws HostException {
        if (!lacks().isEmpty()) {
            throw new HostException("missing " + String.join(", ", lacks()));
        }
        Path source = source(group, service);
        Destination to = Destination.parse(service.destination());
        if (to.host().isPresent()) {
            return;
        }
        Path folder = Path.of(to.text());
        try {
            if (!Files.isDirectory(folder)) {
                throw new HostException("destination " + folder
                        + " is not a directory on this appliance; mount or create it on each appliance");
            }
            Path real = folder.toRealPath();
            Path root = place.root(group, service.volume()).toRealPath();
            if (real.startsWith(root) || source.toRealPath().startsWith(real)) {
                throw new HostException("destination " + folder + ": expected a directory outside the volume");
            }
        } catch (IOException e) {
            throw new HostException("cannot access " + folder + ": " + e.getMessage(), e);
        }
    }

    private SourceTree tree(String group, AutoService service, Call call) throws HostException {
        Path source = source(group, service);
        Optional<SnapshotVolume> volume = place.snapshots(group, service.volume());
        try {
            Path directory = place.root(group, service.volume()).toRealPath().relativize(source.toRealPath());
            return new SourceTree(
                    directory.toString(), volume.isPresent() ? volume.get().children(call) : List.of());
        } catch (IOException e) {
            throw new HostException("cannot resolve " + source + ": " + e.getMessage(), e);
        }
    }

    /** Reads a volume, from the root of its snapshot if there is one. */
    @FunctionalInterface
    interface SnapshotReader {
        String read(Optional<Path> snapshot) throws HostException;
    }

    public String sync(String group, AutoService service, Call call) throws HostException {
        return withSnapshot(
                group,
                service,
                call,
                snapshot -> transfer(service, source(group, service, snapshot, call), List.of(), call)
                        .toString());
    }

    /** Takes a temporary snapshot if the file system shows snapshots as directories. */
    String withSnapshot(String group, AutoService service, Call call, SnapshotReader reader) throws HostException {
        check(group, service);
        String moment = ".sync-" + service.name();
        SnapshotVolume volume = place.snapshots(group, service.volume()).orElse(null);
        Path folder = volume == null ? null : volume.folder(moment).orElse(null);
        if (volume == null || folder == null) {
            return reader.read(Optional.empty());
        }
        if (Files.exists(folder)) {
            volume.remove(moment, call); // An interrupted run left this snapshot.
        }
        volume.take(moment, call);
        try {
            return reader.read(Optional.of(folder));
        } finally {
            volume.remove(moment, call);
        }
    }

    /**
     * What a sync reads.
     *
     * @param excluded the entries of {@code root} that it leaves out
     */
    record Source(Path root, SourceTree tree, List<String> excluded) {}

    /** How much a transfer has copied. */
    record Totals(long files, long bytes) {
        Totals plus(Totals other) {
            return new Totals(files + other.files, bytes + other.bytes);
        }

        @Override
        public String toString() {
            return files + " files copied, " + bytes + " bytes";
        }
    }

    /**
     * The service's directory, in the snapshot if there is one; otherwise the LUNs are left out. Symbolic links are first
     * resolved on the live volume, because a link in the snapshot could lead back to the live files.
     */
    Source source(String group, AutoService service, Optional<Path> snapshot, Call call) throws HostException {
        SourceTree tree = tree(group, service, call);
        Path root = snapshot.isPresent() ? snapshot.get().resolve(tree.directory()) : source(group, service);
        return new Source(
                root,
                tree,
                snapshot.isPresent() || !root.normalize().equals(place.root(group, service.volume()))
                        ? OWN
                        : OWN_AND_LUNS);
    }

    /** Updates the files at the destination whose size or modification time differs. */
    Totals transfer(AutoService service, Source source, List<String> options, Call call) throws HostException {
        return run(service, transfers(service, source.root(), source.tree(), source.excluded()), options, call);
    }

    /** Updates those of the named files whose content differs. */
    Totals transferByContent(AutoService service, Source source, Path names, List<String> options, Call call)
            throws HostException {
        // Disable the timeout, because rsync sends nothing while it reads a large file.
        List<String> arguments = List.of(
                "--checksum",
                "--timeout=0",
                "--ignore-missing-args",
                "--from0",
                "--files-from=" + names,
                "--",
                source.root() + "/",
                Destination.parse(service.destination()).text() + "/");
        return run(service, List.of(arguments), options, call);
    }

    private Totals run(AutoService service, List<List<String>> transfers, List<String> options, Call call)
            throws HostException {
        Destination to = Destination.parse(service.destination());
        Rsync rsync = new Rsync(exec, to, place.keepsOwners());
        Totals totals = new Totals(0, 0);
        for (List<String> arguments : transfers) {
            String stats = rsync.run(
                    Stream.of(List.of("--stats", "--sparse"), options, arguments)
                            .flatMap(List::stream)
                            .toList(),
                    call);
            totals = totals.plus(new Totals(
                    number(stats, "Number of (?:regular )?files transferred"),
                    number(stats, "Total transferred file size")));
        }
        if (!rsync.fsyncs() && to.host().isEmpty()) {
            run(List.of("sync", "-f", to.text()), "", call);
        }
        return totals;
    }

    /** How many files and directories at the destination a sync would delete or overwrite now. */
    long countLosses(String group, AutoService service, Call call) throws HostException {
        List<String> options = new RsyncCopy(exec, Destination.parse(service.destination())).ownerOptions(call);
        Rsync rsync = new Rsync(exec, Destination.parse(service.destination()), false);
        long lost = 0;
        for (List<String> argv : transfers(service, source(group, service), tree(group, service, call), OWN)) {
            argv.addAll(0, options);
            argv.addAll(0, List.of("--dry-run", "--existing", "--no-hard-links", "--out-format=%i"));
            lost += rsync.run(argv, call).lines().filter(LOSS.asPredicate()).count();
        }
        return lost;
    }

    /** The arguments of each rsync command that a sync needs. */
    private static List<List<String>> transfers(AutoService service, Path from, SourceTree tree, List<String> excluded)
            throws HostException {
        tree.requireVisible(excluded);
        List<String> children = tree.below(excluded);
        List<List<String>> transfers = new ArrayList<>();
        for (String start : Stream.concat(Stream.of(""), children.stream()).toList()) {
            List<String> argv = new ArrayList<>(List.of("--8-bit-output", "--exclude=" + LUN_LINKS));
            if (service.deletes()) {
                argv.add("--delete-after");
            }
            excluded.forEach(own -> argv.add("--exclude=/" + own));
            children.stream()
                    .filter(child -> SourceTree.contains(start, child) && !child.equals(start))
                    .forEach(child -> argv.add(Rsync.exclude(child)));
            argv.addAll(
                    start.isEmpty()
                            ? List.of("--", from + "/")
                            : List.of("--relative", "--", from + "/./" + start + "/"));
            argv.add(Destination.parse(service.destination()).text() + "/");
            transfers.add(argv);
        }
        return transfers;
    }

    private static long number(String stats, String label) throws HostException {
        Matcher line = Pattern.compile("(?m)^" + label + ": (\\d[\\d,.]*)").matcher(stats);
        if (!line.find()) {
            throw new HostException("rsync --stats printed no transfer totals: " + stats.strip());
        }
        return Long.parseLong(line.group(1).replaceAll("[,.]", ""));
    }

    public List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException {
        check(group, service);
        Path root = place.root(group, service.volume());
        String source = source(group, service).toString();
        SourceTree tree = tree(group, service, call);
        List<String> argv = new ArrayList<>(List.of("find", source));
        for (String child : tree.below(List.of())) {
            String path = tree.directory().isEmpty() ? child : tree.directory() + "/" + child;
            // Skip read-only child subvolumes and datasets, such as snapshots, because files cannot be moved out of
            // them.
            if (OWN_AND_LUNS.stream().noneMatch(own -> SourceTree.contains(own, path))
                    && exec.run(call, "test", "-w", source + "/" + child).ok()) {
                argv.add(source + "/" + child);
            }
        }
        argv.addAll(List.of("-xdev", "("));
        for (String own : OWN_AND_LUNS) {
            argv.addAll(List.of("-path", root.resolve(own).toString(), "-o"));
        }
        argv.addAll(List.of("-path", "*/" + LUN_LINKS, ")", "-prune", "-o", "-type", "f"));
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
        check(group, service);
        Path from = source(group, service);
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
