package sfo.ops.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ToolOutput;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;

/**
 * Discovers the storage on this host that a group uses or could use. Each kind of storage is inspected separately and
 * read-only, so a hung or missing tool does not hide the other kinds.
 */
public final class StorageScanner {
    private static final Logger LOG = LoggerFactory.getLogger(StorageScanner.class);
    private static final String DRBD_UTILS = "drbd-utils";
    private static final Pattern RESOURCE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");
    private static final Pattern OF_RESOURCE = Pattern.compile(" name:(\\S+)");
    private static final Pattern DEVICE = Pattern.compile("(?m)^exists device .* minor:(\\d+) .* size:(\\d+)");
    private static final Pattern SUBVOLUME = Pattern.compile("ID \\d+ gen \\d+ top level \\d+ path (.+)");
    private static final Pattern SIZE = Pattern.compile("(\\d+(?:\\.\\d+)?)([KMGTPE]?)");

    private interface Listing {
        List<FoundView> list(Call call) throws HostException;
    }

    private final Exec exec;
    private final List<String> within;
    private final Path mirrors;
    private final Map<String, Listing> kinds = Map.of(
            Volume.DRBD, this::resources,
            Volume.SUBVOLUME, this::subvolumes,
            StorageView.POOL, this::pools,
            StorageView.MIRROR, this::mirrors);

    /** @param mirrors the directory of the built-in mirror's records; see {@code QemuMirror.records} */
    public StorageScanner(Exec exec, Path mirrors) {
        this(exec, List.of(), mirrors);
    }

    /** @param within a prefix for each command; empty except in tests */
    StorageScanner(Exec exec, List<String> within, Path mirrors) {
        this.exec = exec;
        this.within = within;
        this.mirrors = mirrors;
    }

    /** See {@link sfo.ops.api.Host#storage}. */
    public List<StorageView> list(Predicate<String> wanted, Call call) {
        Call shorter =
                call.atMost(call.left().multipliedBy(3).dividedBy(4)); // Leaves time to report which command hung.
        List<CompletableFuture<StorageView>> all = kinds.keySet().stream()
                .filter(wanted)
                .sorted()
                .map(kind -> CompletableFuture.supplyAsync(() -> scanKind(kind, shorter), StorageScanner::thread)
                        .completeOnTimeout(
                                unknown(
                                        kind,
                                        "timed out; to find the hung process, run: ps ax | grep "
                                                + kind.replace(":", "")),
                                call.left().toMillis(),
                                TimeUnit.MILLISECONDS))
                .toList();
        return all.stream().map(CompletableFuture::join).toList();
    }

    private static void thread(Runnable work) {
        Thread.ofPlatform().daemon().name("storage-look").start(work);
    }

    private StorageView scanKind(String kind, Call call) {
        try {
            return new StorageView(kind, Objects.requireNonNull(kinds.get(kind)).list(call), "");
        } catch (HostException | RuntimeException e) {
            return unknown(kind, String.valueOf(e.getMessage()).strip().replaceAll("\\s+", " "));
        }
    }

    private static StorageView unknown(String kind, String why) {
        return new StorageView(kind, List.of(), why);
    }

    /** @param owner the Debian package that has the command */
    private Exec.Output run(Call call, String owner, String... words) throws HostException {
        if (within.isEmpty() && Exec.find(words[0]).isEmpty()) {
            throw new HostException("the command " + words[0] + " is missing: apt-get install " + owner);
        }
        List<String> argv = new ArrayList<>(within);
        argv.addAll(List.of(words));
        return exec.run(call, argv, "");
    }

    private List<String> lines(Call call, String owner, String... words) throws HostException {
        Exec.Output output = run(call, owner, words);
        if (!output.ok()) {
            throw new HostException(String.join(" ", words) + " exited with " + output.exit() + ": "
                    + ToolOutput.summary(output.err()));
        }
        return output.out().lines().toList();
    }

    /** The configured DRBD resources, whether or not they are up. */
    private List<FoundView> resources(Call call) throws HostException {
        List<String> names = lines(call, DRBD_UTILS, "drbdadm", "sh-resources");
        if (names.isEmpty()) {
            return List.of();
        }
        // This fails without the kernel module, in which case no resource is up.
        Map<String, String> events = run(call, DRBD_UTILS, "drbdsetup", "events2", "--now", "--statistics")
                .out()
                .lines()
                .collect(Collectors.groupingBy(
                        line -> first(OF_RESOURCE, line).orElse(""), Collectors.joining("\n", "", "\n")));
        Map<String, String> mounted = new TreeMap<>();
        Mounts.all().forEach(mount -> mounted.put(mount.source(), mount.type()));
        List<FoundView> found = new ArrayList<>();
        for (String name : names) {
            if (!RESOURCE.matcher(name).matches()) {
                throw new HostException(
                        "drbdadm sh-resources printed \"" + name + "\"; expected the name of a resource on each line");
            }
            found.add(resource(name, events.getOrDefault(name, ""), mounted));
        }
        return List.copyOf(found);
    }

    private static FoundView resource(String name, String events, Map<String, String> mounted) {
        Optional<DrbdStatus> now = DrbdEvents.parse(events);
        Matcher device = DEVICE.matcher(events);
        if (now.isEmpty() || !device.find()) {
            return new FoundView(
                    Volume.DRBD + name,
                    0,
                    "",
                    "down",
                    "the resource is down, so its size is unknown; run: drbdadm up " + name,
                    false);
        }
        String type = mounted.getOrDefault("/dev/drbd" + device.group(1), "");
        long bytes = 1024 * Long.parseLong(device.group(2));
        String against = device.find()
                ? "the resource has several volumes; expected exactly one"
                : now.get().isPrimary()
                        ? "the resource is in use on this appliance; unmount it, then run: drbdadm secondary " + name
                        : now.get().isEqual()
                                ? ""
                                : "the replicas are out of sync or disconnected; run: drbdadm adjust " + name;
        return new FoundView(
                Volume.DRBD + name,
                bytes,
                type,
                (now.get().isPrimary() ? "Primary, " : "Secondary, ")
                        + now.get().disk() + ", " + now.get().connection(),
                against,
                false);
    }

    private static Optional<String> first(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    /** The writable subvolumes that are not nested in another one. This excludes split-brain copies and snapshots. */
    private List<FoundView> subvolumes(Call call) throws HostException {
        Map<String, List<Mounts.Mount>> pools = Mounts.all().stream()
                .filter(mount -> mount.type().equals("btrfs"))
                .collect(Collectors.groupingBy(Mounts.Mount::source));
        List<FoundView> found = new ArrayList<>();
        for (List<Mounts.Mount> pool : pools.values()) {
            String point = pool.get(0).point().toString();
            Map<Object, Path> paths = new LinkedHashMap<>(); // Keyed by device number, to merge repeated mounts.
            for (String line : lines(call, "btrfs-progs", "btrfs", "subvolume", "list", point)) {
                call.check("listing subvolumes");
                Matcher subvolume = SUBVOLUME.matcher(line);
                for (Mounts.Mount mount : subvolume.matches() ? pool : List.<Mounts.Mount>of()) {
                    place(mount, subvolume.group(1), paths);
                }
            }
            paths.values().stream()
                    .filter(path ->
                            paths.values().stream().noneMatch(other -> !other.equals(path) && path.startsWith(other)))
                    .map(path -> new FoundView(Volume.SUBVOLUME + path, 0, "btrfs", "", "", false))
                    .forEach(found::add);
        }
        return found;
    }

    /**
     * Resolves a listed subvolume. Its path is relative either to the file system's root or to the mount, so both are
     * tried.
     */
    private static void place(Mounts.Mount mount, String listed, Map<Object, Path> paths) {
        String root = mount.root().substring(1);
        String below = listed.startsWith(root + "/") ? listed.substring(root.length() + 1) : listed;
        for (String each : List.of(listed, below)) {
            Path path = mount.point().resolve(each);
            try {
                if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                        && SubvolumeTree.ROOT.equals(Files.getAttribute(path, "unix:ino"))
                        && Files.isWritable(path)) {
                    paths.putIfAbsent(Files.getAttribute(path, "unix:dev"), path);
                }
            } catch (IOException e) {
                LOG.debug("{} disappeared during inspection: {}", path, e.getMessage());
            }
        }
    }

    private List<FoundView> pools(Call call) throws HostException {
        List<FoundView> found = new ArrayList<>();
        String owner = "zfsutils-linux (or zfs-fuse)";
        for (String line : lines(call, owner, "zpool", "list", "-H", "-o", "name,size,health")) {
            String[] fields = line.split("\t", -1);
            Matcher size = SIZE.matcher(fields.length == 3 ? fields[1] : "");
            if (size.matches()) {
                long unit = size.group(2).isEmpty() ? 1 : 1L << (10 * (1 + "KMGTPE".indexOf(size.group(2))));
                found.add(new FoundView(
                        StorageView.POOL + fields[0],
                        (long) (Double.parseDouble(size.group(1)) * unit),
                        "zfs",
                        fields[2].toLowerCase(Locale.ROOT),
                        "a local pool cannot fail over, but a new dataset in it can; run: sfo volume create GROUP/NAME --zfs "
                                + fields[0] + "/NAME",
                        false));
            } else if (!line.equals("no pools available")) {
                throw new HostException("zpool list printed \"" + line + "\"; expected a name, a size and a health");
            }
        }
        return found;
    }

    /** The built-in mirror's volumes, according to their records. */
    private List<FoundView> mirrors(Call call) throws HostException {
        List<FoundView> found = new ArrayList<>();
        for (RecordFile file : RecordFile.all(mirrors)) {
            MirrorRecord record = file.need();
            found.add(new FoundView(
                    StorageView.MIRROR + record.group() + "/" + file.volume,
                    record.volume().bytes(),
                    record.volume().fileSystem().name().toLowerCase(Locale.ROOT),
                    (record.role() + ", " + record.sync()).toLowerCase(Locale.ROOT),
                    "",
                    record.sync() == MirrorState.Sync.NEW));
        }
        return found;
    }
}
