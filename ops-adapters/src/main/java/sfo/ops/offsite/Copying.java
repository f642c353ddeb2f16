package sfo.ops.offsite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.listing.Entry;
import sfo.ops.path.Held;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;

/** Implements auto-sync with rsync, and resolves the source directory of a sync or tier service. */
public record Copying(Exec exec, Place place) {
    /** Directories that are never copied: the agent's state, which includes users and secrets, and the snapshots. */
    static final List<String> OWN = List.of(".sfo", SnapshotVolume.FOLDER);
    /** The directory of LUN files. A copy of a LUN is useless if it is taken while initiators write. */
    private static final String LUNS = "luns";

    static final List<String> OWN_AND_LUNS =
            Stream.concat(OWN.stream(), Stream.of(LUNS)).toList();

    /**
     * The directory of the agent's hard links to LUN files. Each nested subvolume or dataset has a separate directory.
     */
    static final String LUN_LINKS = ".sfo/luns";

    /** An itemized change that deletes or overwrites something. */
    private static final Pattern LOSS = Pattern.compile("^(\\*deleting|[<>]f)");

    /** An itemized change, other than a deletion or a new modification time for a directory. */
    private static final Pattern PENDING =
            Pattern.compile("(?m)^(?!\\.d\\.\\.t\\.+\\|)([<>ch.][^|\\n]{10})\\|(.+?)/?$");

    /** The changes of a file that is to be sent, or of a hard link to one. */
    private static final Pattern NO_CONTENT = Pattern.compile("[<>]f|hf.{0,2}[+cst]");

    /** The missing tools that only some kinds of service need. */
    public static List<Lack> lacks() {
        return Exec.find("rsync").isPresent() ? List.of() : List.of(Lack.install("the command rsync", "rsync"));
    }

    Path source(String group, AutoService service) throws HostException {
        Path root = place.root(group, service.volume());
        Path folder = root.resolve(service.path());
        return Io.TERSE.get("cannot access " + folder, () -> {
            if (!Files.isDirectory(folder)) {
                throw new HostException("path \"" + service.path() + "\": expected a directory on volume "
                        + service.volume() + "; the directory does not exist");
            }
            if (!folder.toRealPath().startsWith(root.toRealPath())) {
                throw new HostException("path \"" + service.path() + "\": expected a directory on volume "
                        + service.volume() + "; the path resolves to a location outside the volume");
            }
            Held.resolve(root, service.path());
            return folder;
        });
    }

    /**
     * Checks the tools and the destination. A missing directory is not created: if its disk is not mounted, the copy
     * would fill the parent file system.
     */
    public void check(String group, AutoService service) throws HostException {
        if (!lacks().isEmpty()) {
            throw new HostException("missing " + lacks().getFirst().sentence());
        }
        Path source = source(group, service);
        Destination to = Destination.parse(service.destination());
        if (to.host().isPresent()) {
            return;
        }
        Path folder = Path.of(to.text());
        Io.TERSE.run("cannot access " + folder, () -> {
            if (!Files.isDirectory(folder)) {
                throw new HostException("destination " + folder
                        + " is not a directory on this appliance; mount or create it on each appliance");
            }
            Path real = folder.toRealPath();
            Path root = place.root(group, service.volume()).toRealPath();
            if (real.startsWith(root) || source.toRealPath().startsWith(real)) {
                throw new HostException("destination " + folder + ": expected a directory outside the volume");
            }
        });
    }

    SourceTree tree(String group, AutoService service, Call call) throws HostException {
        Path source = source(group, service);
        Optional<SnapshotVolume> volume = place.snapshots(group, service.volume());
        return Io.TERSE.get("cannot resolve " + source, () -> {
            Path directory = Held.resolve(place.root(group, service.volume()), service.path());
            return new SourceTree(
                    directory.toString(), volume.isPresent() ? volume.get().children(call) : List.of());
        });
    }

    /** Reads a volume, from the root of its snapshot if there is one. */
    @FunctionalInterface
    interface SnapshotReader<T> {
        T read(Optional<Path> snapshot) throws HostException;
    }

    /** Takes a temporary snapshot if the file system shows snapshots as directories. */
    <T> T withSnapshot(String group, AutoService service, Call call, SnapshotReader<T> reader) throws HostException {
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

    /**
     * A path that rsync has failed to update.
     *
     * @param path {@linkplain Entry#escape escaped}
     * @param content whether a regular file's content is missing, and not just something that a listing has
     */
    record Shortfall(String path, boolean content, String cause) {}

    /** How much a transfer has copied, and what it has not. */
    record Totals(long files, long bytes, List<Shortfall> shortfall) {
        Totals plus(Totals other) {
            return new Totals(
                    files + other.files,
                    bytes + other.bytes,
                    Stream.concat(shortfall.stream(), other.shortfall.stream()).toList());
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
        Io.TERSE.run(
                "cannot read " + root,
                () -> Held.exactly(
                                snapshot.orElse(place.root(group, service.volume())),
                                Path.of(tree.directory()),
                                entry -> {})
                        .close());
        return new Source(
                root,
                tree,
                snapshot.isPresent() || !root.normalize().equals(place.root(group, service.volume()))
                        ? OWN
                        : OWN_AND_LUNS);
    }

    /**
     * Updates the files at the destination whose size or modification time differs.
     *
     * @param first whether no run to this destination is complete
     */
    Totals transfer(AutoService service, Source source, boolean first, List<String> options, Call call)
            throws HostException {
        return run(service, transfers(service, source.root(), source.tree(), source.excluded()), first, options, call);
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
        return run(service, List.of(arguments), false, options, call);
    }

    private Totals run(
            AutoService service, List<List<String>> transfers, boolean first, List<String> options, Call call)
            throws HostException {
        Destination to = Destination.parse(service.destination());
        Rsync rsync = new Rsync(exec, to, place.keepsOwners());
        if (first && to.host().isEmpty() && flushesAsAWhole(Path.of(to.text()), call)) {
            // Until a run is complete, the next one trusts no file that a crash may have damaged.
            rsync.withoutFsync();
        }
        Totals totals = new Totals(0, 0, List.of());
        for (List<String> arguments : transfers) {
            List<String> all =
                    Stream.concat(options.stream(), arguments.stream()).toList();
            Exec.Output output = rsync.attempt(
                    Stream.concat(Stream.of("--stats", "--sparse", "--8-bit-output"), all.stream())
                            .toList(),
                    "",
                    call);
            List<Shortfall> shortfall = output.exit() == Rsync.PARTIAL && !Rsync.isObstructed(output)
                    ? shortfall(rsync, all, output, call)
                    : List.of();
            String stats = shortfall.isEmpty() ? Rsync.checked(output) : output.out();
            totals = totals.plus(new Totals(
                    number(stats, "Number of (?:regular )?files transferred"),
                    number(stats, "Total transferred file size"),
                    shortfall));
        }
        if (!rsync.fsyncs() && to.host().isEmpty()) {
            Rsync.runTool(exec, List.of("sync", "-f", to.text()), call);
        }
        return totals;
    }

    /** Whether one syncfs(2) makes all files below the directory durable. With FUSE and some releases of ZFS, it does not. */
    private boolean flushesAsAWhole(Path directory, Call call) throws HostException {
        Path real = Mounts.real(directory);
        // The JDK would report the lowest of stacked mounts. stat calls ext4 by the names of its predecessors.
        String type = exec.run(call, "stat", "--file-system", "--format=%T", real.toString())
                .out()
                .strip();
        return Set.of("ext2/ext3", "xfs", "btrfs").contains(type)
                && Mounts.within(real).stream().allMatch(mount -> mount.point().equals(real));
    }

    /**
     * Finds out with a dry run what a partial transfer has not done, because rsync's errors name temporary files. Empty if
     * that does not explain the failure.
     */
    private static List<Shortfall> shortfall(Rsync rsync, List<String> arguments, Exec.Output failed, Call call)
            throws HostException {
        Exec.Output pending = rsync.attempt(
                Stream.concat(
                                Stream.of("--dry-run", "--out-format=%i|%n"),
                                arguments.stream().filter(argument -> !argument.startsWith("--log-file")))
                        .toList(),
                "",
                call);
        String cause = failed.err().lines().findFirst().orElse("");
        return PENDING.matcher(pending.ok() ? pending.out() : "")
                .results()
                .map(item -> new Shortfall(
                        Rsync.entryPath(item.group(2)),
                        NO_CONTENT.matcher(item.group(1)).lookingAt(),
                        cause))
                .toList();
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
            List<String> argv = new ArrayList<>(List.of("--exclude=" + LUN_LINKS));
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
}
