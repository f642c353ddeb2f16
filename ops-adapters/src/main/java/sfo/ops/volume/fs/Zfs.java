package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.Streaming;
import sfo.ops.exec.Tools;
import sfo.ops.path.Held;
import sfo.protocol.model.ShellWord;

/**
 * Runs the commands of the host's ZFS, either OpenZFS or zfs-fuse. Unless noted, it uses only options that both
 * support. Pools are identified by their GUID, which is also stored on the device, because names are not unique.
 */
public final class Zfs {
    /**
     * An imported pool. Its alternate root ({@code -R}) is the parent of the volume's mount point, so no dataset is
     * mounted outside that directory.
     */
    public record Pool(String name, String guid, String altRoot, String health) {}

    /** A file system of a pool; {@code mountPoint} is a path, or {@code none} or {@code legacy}. */
    public record Dataset(String name, String mountPoint, boolean mounted, boolean canMount) {
        boolean isBelow(Path point) {
            return mountPoint.startsWith("/") && Path.of(mountPoint).startsWith(point);
        }

        /** Why a mount point below {@code point} must not be used: a client's link in its path could lead anywhere. */
        Optional<String> redirection(Path point) {
            return isBelow(point) && !Path.of(mountPoint).equals(point)
                    ? Held.fault(point, point.relativize(Path.of(mountPoint)).toString())
                    : Optional.empty();
        }
    }

    /** The size of a send stream that has only its begin and end records. */
    private static final int NO_CHANGES = 2 * 312;

    private static final Duration ANSWERS = Duration.ofSeconds(5);
    private static final Pattern NUMBER = Pattern.compile("\\d{1,20}");
    /** The maximum number of bytes on a device that its pool cannot use. */
    private static final long LABELS = 5L << 20;

    private static final Pattern DEVICE_SIZE = Pattern.compile("asize: (\\d{1,18})");
    private static final Pattern LABEL = Pattern.compile("^    pool_guid: (\\d{1,20})$", Pattern.MULTILINE);

    private final Exec exec;
    private final List<String> within;

    /**
     * @param within a prefix for each command; for example, tests use it to enter the namespace of their own ZFS daemon
     */
    public Zfs(Exec exec, List<String> within) {
        this.exec = exec;
        this.within = List.copyOf(within);
    }

    /**
     * The missing prerequisites of ZFS.
     *
     * @param others further required tools, each with its package
     */
    public List<Lack> lacks(Map<String, String> others) {
        Map<String, String> tools = new HashMap<>(others);
        List.of("zpool", "zfs", "zdb").forEach(tool -> tools.put(tool, "zfsutils-linux"));
        List<Lack> lacks = Tools.lacks(tools, false);
        lacks.replaceAll(lack ->
                lack.packages().contains("zfsutils-linux") ? lack.or("zfs-fuse, without a kernel module") : lack);
        if (lacks.isEmpty()) {
            try {
                pools(Call.within(ANSWERS));
            } catch (HostException e) {
                lacks.add(new Lack(
                        "a working ZFS ("
                                + String.valueOf(e.getMessage()).strip().replaceAll("\\s+", " ") + ")",
                        "modprobe zfs; with zfs-fuse: service zfs-fuse start"));
            }
        }
        return lacks;
    }

    public Exec.Output run(Call call, String... words) throws HostException {
        return exec.run(call, words(words), "");
    }

    /** The files that ZFS could not read, in the output of {@code zpool status -v}. */
    public static List<String> damagedFiles(String status) {
        return status.lines()
                .dropWhile(line -> !line.startsWith("errors: Permanent errors"))
                .skip(1)
                .map(String::stripLeading)
                .filter(line -> !line.isEmpty())
                .toList();
    }

    public String need(Call call, String... words) throws HostException {
        return exec.need(call, words(words), "");
    }

    /**
     * Like {@link #need}, but retries while the dataset is busy. zfs-fuse releases a dataset some time after its last
     * use.
     */
    public void needFree(Call call, String... words) throws HostException {
        long patience = System.nanoTime() + Mounts.BUSY_RETRY.toNanos();
        for (Exec.Output output = run(call, words); !output.ok(); output = run(call, words)) {
            if (!output.err().contains("busy")
                    || System.nanoTime() > patience
                    || call.left().isZero()) {
                throw new HostException(
                        String.join(" ", words) + " failed: " + output.err().strip());
            }
            Poll.every(Duration.ofMillis(50)).pause();
        }
    }

    /**
     * The imported pools.
     *
     * @throws HostException if ZFS fails or does not respond
     */
    public List<Pool> pools(Call call) throws HostException {
        List<Pool> pools = new ArrayList<>();
        for (String[] f : table(4, call, "zpool", "list", "-H", "-o", "name,guid,altroot,health")) {
            if (!NUMBER.matcher(f[1]).matches()) {
                throw new HostException(
                        "zpool list reports that pool " + f[0] + " has the guid \"" + f[1] + "\"; expected a number");
            }
            pools.add(new Pool(f[0], f[1], f[2], f[3]));
        }
        return pools;
    }

    /** Whether a command failed because the kernel module is not loaded, or zfs-fuse is not running. */
    public static boolean isStopped(HostException failure) {
        return Stream.of(
                        "ZFS modules are not loaded",
                        "ZFS modules cannot be auto-loaded",
                        "make sure that the zfs-fuse daemon is running")
                .anyMatch(String.valueOf(failure.getMessage())::contains);
    }

    public List<Dataset> datasets(String pool, Call call) throws HostException {
        List<Dataset> datasets = new ArrayList<>();
        for (String[] f : table(
                4,
                call,
                "zfs",
                "list",
                "-H",
                "-r",
                "-t",
                "filesystem",
                "-o",
                "name,mountpoint,mounted,canmount",
                pool)) {
            if (!SnapshotMounts.isClone(f[0])) {
                datasets.add(new Dataset(f[0], f[1], f[2].equals("yes"), f[3].equals("on")));
            }
        }
        return datasets;
    }

    /** Starts a command whose input or output is too large for memory. */
    public Streaming stream(String... words) throws HostException {
        return exec.stream(words(words));
    }

    private List<String> words(String... words) {
        List<String> argv = new ArrayList<>(within);
        // ssh passes its arguments to a shell, and a dataset's name may contain spaces.
        boolean remote = !within.isEmpty() && within.get(0).equals("ssh");
        Stream.of(words).forEach(word -> argv.add(remote ? ShellWord.of(word) : word));
        return argv;
    }

    /** Runs a command that has the {@code -H} option, and splits its output into rows of tab-separated fields. */
    public List<String[]> table(int columns, Call call, String... words) throws HostException {
        List<String[]> rows = new ArrayList<>();
        for (String line : need(call, words).lines().toList()) {
            String[] fields = line.split("\t", -1);
            if (fields.length == columns) {
                rows.add(fields);
            } else if (!line.equals("no pools available")) {
                throw new HostException(String.join(" ", words) + " printed \"" + line + "\"; expected " + columns
                        + " tab-separated columns");
            }
        }
        return rows;
    }

    /** The guid of the pool that a device is labelled for, whether it is imported or not. */
    Optional<String> labelled(Path disk, Call call) throws HostException {
        // Ignore the exit code, which differs between versions if there is no label.
        Matcher label = LABEL.matcher(run(call, "zdb", "-l", disk.toString()).out());
        return label.find() ? Optional.of(label.group(1)) : Optional.empty();
    }

    Optional<Pool> imported(Predicate<Pool> which, Call call) throws HostException {
        return pools(call).stream().filter(which).findFirst();
    }

    /** @throws HostException if a pool with that name but a different GUID is imported here */
    public void refuseTaken(String name, String guid, Call call) throws HostException {
        Optional<Pool> other =
                imported(pool -> pool.name().equals(name) && !pool.guid().equals(guid), call);
        if (other.isPresent()) {
            throw new HostException("another pool named " + name + " is imported on this host (guid "
                    + other.get().guid() + (guid.isEmpty() ? "" : "; the volume's pool has " + guid)
                    + "): two pools cannot have the same name; run: zpool export " + name);
        }
    }

    /**
     * Imports the pool from this disk only, under the given name. Uses {@code -f} only if ZFS reports that another host
     * used it last, which is safe because the caller owns the claim.
     */
    void importPool(Path disk, String guid, String name, Path altRoot, Call call) throws HostException {
        // Use a loop device if the pool was created on a block device, because OpenZFS cannot open such a pool as a
        // file.
        boolean needsDevice = Files.isRegularFile(disk)
                && PoolLabel.read(this, disk, call).filter(PoolLabel::onDevice).isPresent();
        Path only = privateNode(needsDevice ? LoopDevices.attach(exec, disk, call) : disk, name, call);
        Exec.Output output = importPool(false, only, guid, name, altRoot, call);
        if (!output.ok() && isForeign(output.err())) {
            call.progress()
                    .accept("pool " + name + " was not exported by the host that last used it; imported with -f");
            output = importPool(true, only, guid, name, altRoot, call);
        }
        if (!output.ok()) {
            throw new HostException(refusal(name, output.err()));
        }
    }

    /**
     * Gives the device a node in a directory of its own. In /dev, ZFS would also find the pool on DRBD's backing disk,
     * and would partition a disk whose name it recognises.
     */
    private Path privateNode(Path disk, String pool, Call call) throws HostException {
        if (Files.isRegularFile(disk)) {
            return disk;
        }
        Path node = deviceFolder(pool).resolve("disk");
        exec.tell(call, "mkdir", "-p", deviceFolder(pool).toString());
        exec.tell(call, "cp", "--archive", "--dereference", "--remove-destination", disk.toString(), node.toString());
        return node;
    }

    /** Lets an imported pool use all of its only disk. */
    void expand(String pool, Path disk, long bytes, Call call) throws HostException {
        Path node = deviceFolder(pool).resolve("disk");
        Path known = Files.exists(node) ? node : disk;
        need(call, "zpool", "online", "-e", pool, known.toString());
        // Verify the size in the label. zfs-fuse reports success, but reads the size of a device only at an import.
        Matcher size =
                DEVICE_SIZE.matcher(run(call, "zdb", "-l", disk.toString()).out());
        if (!size.find() || Long.parseLong(size.group(1)) < bytes - LABELS) {
            throw new HostException("pool " + pool + " does not use its new space yet; with zfs-fuse, a pool grows only"
                    + " when it is next imported, for example by sfo move");
        }
    }

    private static Path deviceFolder(String pool) {
        return Path.of("/dev/sfo-" + pool);
    }

    /** Removes the devices through which a pool was imported from the disk. The pool must be exported. */
    void releaseDevice(String pool, Path disk, Call call) throws HostException {
        forgetDevice(pool);
        if (!disk.startsWith("/dev")) {
            LoopDevices.detach(exec, disk, call);
        }
    }

    /** Removes the private device node of a pool that is not imported. */
    void forgetDevice(String pool) throws HostException {
        Io.TYPED.run("cannot remove " + deviceFolder(pool), () -> {
            Files.deleteIfExists(deviceFolder(pool).resolve("disk"));
            Files.deleteIfExists(deviceFolder(pool));
        });
    }

    private Exec.Output importPool(boolean force, Path disk, String guid, String name, Path altRoot, Call call)
            throws HostException {
        List<String> words = new ArrayList<>(List.of("zpool", "import"));
        words.addAll(new ZfsFeatures(this).importOptions(call));
        if (force) {
            words.add("-f");
        }
        words.addAll(List.of("-d", Objects.requireNonNull(disk.getParent()).toString(), "-o", "cachefile=none"));
        words.addAll(List.of("-R", altRoot.toString(), guid, name));
        return run(call, words.toArray(String[]::new));
    }

    /**
     * Whether the error reports a foreign host ID. Current OpenZFS uses a different message from zfs-fuse and older
     * versions.
     */
    private static boolean isForeign(String words) {
        return words.contains("may be in use from other system")
                || words.contains("was previously in use from another system");
    }

    /** Explains an import error and its remedy. */
    private static String refusal(String name, String words) {
        String said = "cannot import pool " + name + ": " + words.strip().replaceAll("\\s+", " ");
        if (words.contains("hostid is not set")) {
            return said + "; the pool has multihost=on, but this host has no host ID; run zgenhostid, then try again";
        }
        if (words.contains("pool is imported on")) {
            return said
                    + "; the pool has multihost=on and ZFS considers the host that last used it alive, which -f does not override. The mirror has already disconnected that host. Try again in a minute. If the error persists and your zhack supports it, run: zhack mmp reclaim "
                    + name + "; afterwards, because the claim gives the same protection, run: zpool set multihost=off "
                    + name;
        }
        return said;
    }

    /** Unmounts and exports the pool, retrying briefly while it is busy. */
    void export(String name, Path point, Call call) throws HostException {
        long patience = System.nanoTime() + Mounts.BUSY_RETRY.toNanos();
        for (Exec.Output output = run(call, "zpool", "export", name);
                !output.ok();
                output = run(call, "zpool", "export", name)) {
            if (System.nanoTime() > patience || call.left().isZero()) {
                String holders = Mounts.at(point).isPresent()
                        ? Mounts.holders(point)
                        : ProcFs.mountedElsewhere(name).orElse("; see: zpool status " + name);
                throw new HostException("cannot export pool " + name + ": "
                        + output.err().strip().replaceAll("\\s+", " ") + holders);
            }
            Poll.every(Duration.ofMillis(50)).pause();
        }
    }

    /** Whether the pool's I/O is suspended after a device failure. */
    boolean isSuspended(Pool pool, Call call) throws HostException {
        return pool.health().equals("SUSPENDED")
                || need(call, "zpool", "status", pool.name()).contains("in response to IO failures");
    }

    void clear(String pool, Call call) throws HostException {
        need(call, "zpool", "clear", pool);
    }

    public void mount(String dataset, Call call) throws HostException {
        need(call, "zfs", "mount", dataset);
    }

    void unmount(String dataset, Call call) throws HostException {
        need(call, "zfs", "unmount", dataset);
    }

    /** Sets a property durably. */
    public void set(String property, String value, String dataset, Call call) throws HostException {
        need(call, "zfs", "set", property + "=" + value, dataset);
    }

    /** A property's value; empty if it is not set. */
    public String get(String property, String dataset, Call call) throws HostException {
        return find(property, dataset, call)
                .orElseThrow(() -> new HostException("dataset " + dataset + " does not exist; see: zfs list"));
    }

    /** Like {@link #get}; empty if the dataset does not exist. */
    public Optional<String> find(String property, String dataset, Call call) throws HostException {
        Exec.Output output = run(call, "zfs", "get", "-H", "-o", "value", property, dataset);
        if (output.ok() || output.err().contains("does not exist")) {
            return output.out().lines().findFirst().map(value -> value.equals("-") ? "" : value);
        }
        throw new HostException(
                "cannot inspect dataset " + dataset + ": " + output.err().strip());
    }

    /** A property's value; empty if this ZFS lacks the property or the dataset does not exist. */
    public Optional<String> ifKnown(String property, String dataset, Call call) throws HostException {
        Exec.Output output = run(call, "zfs", "get", "-H", "-o", "value", property, dataset);
        if (!output.ok() && Stream.of("invalid property", "does not exist").noneMatch(output.err()::contains)) {
            throw new HostException(
                    "zfs get " + property + " " + dataset + ": " + output.err().strip());
        }
        return output.ok() ? Optional.of(output.out().strip()) : Optional.empty();
    }

    /** The datasets at and below this one that have {@code sync=disabled}. zfs-fuse has no such property. */
    public List<String> ignoringFlushes(String dataset, Call call) throws HostException {
        Exec.Output output = run(call, "zfs", "list", "-H", "-r", "-o", "sync,name", dataset);
        if (!output.ok() && Stream.of("invalid property", "does not exist").noneMatch(output.err()::contains)) {
            throw new HostException("zfs list " + dataset + ": " + output.err().strip());
        }
        return output.out()
                .lines()
                .filter(line -> line.startsWith("disabled\t"))
                .map(line -> line.split("\t", 2)[1])
                .toList();
    }

    /** Turns flushes on in a dataset that the agent serves, and in those below it. */
    public void honorFlushes(String dataset, Call call) throws HostException {
        for (String each : ignoringFlushes(dataset, call)) {
            set("sync", "standard", each, call);
            call.progress()
                    .accept("dataset " + each
                            + " had sync=disabled, which loses acknowledged writes; it now has sync=standard");
        }
    }

    /** A numeric property, in bytes or in seconds since the epoch. */
    public long number(String property, String dataset, Call call) throws HostException {
        String value = need(call, "zfs", "get", "-H", "-p", "-o", "value", property, dataset)
                .strip();
        if (!value.matches("\\d{1,18}")) {
            throw new HostException(
                    "zfs get reports that " + property + " of " + dataset + " is \"" + value + "\"; expected a number");
        }
        return Long.parseLong(value);
    }

    /** Whether the pool can resume an interrupted receive; see {@code -s} in zfs-receive(8). */
    public boolean resumes(String pool, Call call) throws HostException {
        return run(call, "zpool", "get", "-H", "-o", "value", "feature@extensible_dataset", pool)
                .out()
                .strip()
                .matches("enabled|active");
    }

    public boolean isThere(String dataset, Call call) throws HostException {
        return find("type", dataset, call).isPresent();
    }

    /** The full names of the snapshots of a dataset and its descendants: parents first, and then oldest first. */
    public List<String> snapshots(String dataset, Call call) throws HostException {
        String all = need(call, "zfs", "list", "-H", "-r", "-t", "snapshot", "-o", "name", dataset);
        return all.lines()
                .filter(line -> line.contains("@") && !SnapshotMounts.isClone(line))
                .toList();
    }

    /** Takes an atomic, durable snapshot of a dataset and its descendants. */
    void snapshot(String name, Call call) throws HostException {
        need(call, "zfs", "snapshot", "-r", name);
    }

    /**
     * Destroys a snapshot recursively. Rejects a dataset's name, because the same command would destroy the dataset.
     */
    void destroySnapshot(String name, Call call) throws HostException {
        if (!name.contains("@")) {
            throw new IllegalArgumentException(name + " is not a snapshot");
        }
        needFree(call, "zfs", "destroy", "-r", name);
    }

    /** Sends a full or incremental snapshot. The received dataset is not mounted. */
    public void send(String snapshot, Optional<String> since, Zfs there, String into, Call call) throws HostException {
        List<String> from = new ArrayList<>(List.of("zfs", "send"));
        since.ifPresent(other -> from.addAll(List.of("-i", other)));
        from.add(snapshot);
        Exec.Output output =
                exec.pipe(call, words(from.toArray(String[]::new)), there.words("zfs", "receive", "-u", into));
        if (!output.ok()) {
            String said = output.err().strip();
            String mend = said.contains("has been modified")
                    ? "; on the destination, run: zfs rollback -r " + into + "@"
                            + since.map(s -> s.substring(s.indexOf('@') + 1)).orElse("")
                    : "";
            throw new HostException("cannot send " + snapshot + " to " + into + ": " + said + mend);
        }
    }

    /** Whether two snapshots of a dataset differ. */
    public boolean differ(String earlier, String later, Call call) throws HostException {
        List<String> next = List.of("od", "-An", "-tx1", "-j", String.valueOf(NO_CHANGES), "-N", "1");
        Exec.Output output = exec.pipe(call, words("zfs", "send", "-i", earlier, later), next);
        boolean more = !output.out().isBlank();
        if (!more && !output.ok()) {
            throw new HostException("cannot compare " + earlier + " with " + later + ": "
                    + output.err().strip());
        }
        return more;
    }

    /**
     * The last scrub of a pool.
     *
     * @param clean whether it finished without uncorrectable errors
     * @param text the summary from zpool status
     * @param done the percentage of a running scrub, as zpool prints it
     */
    record Scrub(boolean underWay, boolean clean, String text, String done) {}

    /** Starts a scrub unless one is running. */
    void beginScrub(String pool, Call call) throws HostException {
        Exec.Output output = run(call, "zpool", "scrub", pool);
        if (!output.ok() && !output.err().contains("currently scrubbing")) {
            throw new HostException(
                    "cannot scrub pool " + pool + ": " + output.err().strip());
        }
    }

    void endScrub(String pool, Call call) throws HostException {
        need(call, "zpool", "scrub", "-s", pool);
    }

    Scrub scrub(String pool, Call call) throws HostException {
        String status = need(call, "zpool", "status", pool);
        // Older ZFS prints "scrub: scrub completed after 0h1m with 0 errors on …", and newer ZFS "scan: scrub repaired
        // 0B in … with 0 errors on …".
        String scan = statusField(status, "scan:")
                .or(() -> statusField(status, "scrub:"))
                .orElse("");
        String errors = statusField(status, "errors:").orElse("");
        boolean clean = scan.contains(" with 0 errors") && errors.startsWith("No known data errors");
        Matcher done = Pattern.compile("[\\d.]+% done").matcher(status);
        return new Scrub(
                scan.contains("in progress"),
                clean,
                scan + (clean ? "" : "; " + errors),
                done.find() ? done.group() : "");
    }

    private static Optional<String> statusField(String status, String what) {
        return status.lines()
                .map(String::strip)
                .filter(line -> line.startsWith(what))
                .map(line -> line.substring(what.length()).strip())
                .findFirst();
    }

    /**
     * Creates a pool with a volume's standard directories, and exports it.
     *
     * @param point a temporary mount point, which is created and removed with its parent; its last component becomes
     *     the pool's mountpoint
     */
    public void format(Path disk, String name, Path point, Call call) throws HostException {
        Optional<String> cutOff = labelled(disk, call);
        if (cutOff.isPresent()
                && imported(p -> cutOff.get().equals(p.guid()), call).isPresent()) {
            export(name, point, call);
        }
        refuseTaken(name, "", call);
        FileSystems.needEmpty(exec, disk, call);
        Path last = Objects.requireNonNull(point.getFileName());
        Path root = Objects.requireNonNull(point.getParent());
        List<String> words = new ArrayList<>(List.of("zpool", "create", "-o", "cachefile=none", "-o", "ashift=12"));
        ZfsFeatures features = new ZfsFeatures(this);
        words.addAll(features.createOptions(call));
        words.addAll(List.of(
                "-R",
                root.toString(),
                "-m",
                "/" + last,
                name,
                privateNode(disk, name, call).toString()));
        need(call, words.toArray(String[]::new));
        try {
            set("atime", "off", name, call);
            for (Map.Entry<String, String> acl :
                    features.aclProperties(name, call).entrySet()) {
                set(acl.getKey(), acl.getValue(), name, call);
            }
            FileSystems.folders(point);
        } catch (IOException e) {
            throw new HostException("cannot create the directories of pool " + name + ": " + e.getMessage(), e);
        } finally {
            export(name, point, call);
            forgetDevice(name);
        }
        Io.TERSE.run("cannot remove " + point, () -> {
            Files.deleteIfExists(point);
            Files.deleteIfExists(root);
        });
    }
}
