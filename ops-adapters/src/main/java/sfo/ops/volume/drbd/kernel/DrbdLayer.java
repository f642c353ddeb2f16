package sfo.ops.volume.drbd.kernel;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.api.ProgressWatch;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.Suspension;
import sfo.ops.exec.Tools;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/**
 * The device-mapper device between a managed resource and its disk. It maps the whole disk one to one, so it stores
 * nothing, and a resource works the same without it. It exists so that a snapshot can be inserted while DRBD runs.
 * Call with the volume locked.
 */
public record DrbdLayer(Exec exec, String name, Path disk, Suspension suspension) {
    private static final int SECTOR = 512;
    private static final int CHUNK_SECTORS = 256;
    private static final Pattern MERGE = Pattern.compile(" snapshot-merge (\\d+)/\\d+ (\\d+)");
    /** The time limit of a suspension. It exceeds the 5 s that {@code dmsetup remove --retry} may spend on retries. */
    private static final Duration LONGEST_SUSPENSION = Duration.ofSeconds(8);

    public static List<Lack> lacks() {
        return Tools.lacks(Map.of("dmsetup", "dmsetup"), false, "dm-snapshot");
    }

    /** The layer's device; empty while the layer does not exist. */
    public Optional<Path> device() throws HostException {
        return find(name);
    }

    /** Whether the layer exists and maps this disk. */
    public boolean covers() throws HostException {
        Optional<Path> below = BlockStat.directory(disk);
        Optional<Path> layer = device().flatMap(BlockStat::directory);
        if (layer.isEmpty() || below.isEmpty()) {
            return false;
        }
        Path real = Io.TERSE.get("cannot inspect " + disk, below.get()::toRealPath);
        return Files.exists(layer.get().resolve("slaves").resolve(real.getFileName()));
    }

    private Optional<Path> snapshot(Use use) throws HostException {
        return find(nameOf(use));
    }

    private String nameOf(Use use) {
        return name + "-" + use.name().toLowerCase(Locale.ROOT);
    }

    /** Finds the mapping's device without the links in /dev/mapper, which need udev. */
    private static Optional<Path> find(String mapping) throws HostException {
        for (Path entry : Io.TERSE.list("cannot list /sys/block", Path.of("/sys/block"), "dm-*")) {
            if (StateFiles.read(entry.resolve("dm/name")).map(String::strip).equals(Optional.of(mapping))) {
                return Optional.of(Path.of("/dev").resolve(entry.getFileName()));
            }
        }
        return Optional.empty();
    }

    /** Creates the layer. Does nothing on a host without device-mapper snapshots. DRBD must not have the disk open. */
    public void create(Call call) throws HostException {
        if (device().isEmpty() && lacks().isEmpty()) {
            // Ignore a failure, because dmsetup reports a missing module below.
            exec.run(call, "modprobe", "dm-snapshot");
            dm(call, "create", name, "--table", table(sectors(disk), false));
        }
    }

    /** Extends the layer to a disk that has been enlarged. */
    public void fit(Call call) throws HostException {
        Optional<Path> device = device();
        if (device.isPresent() && sectors(device.get()) < sectors(disk)) {
            swap(table(sectors(disk), !snapshots().isEmpty()), call);
        }
    }

    /**
     * Resumes the layer after an interrupted suspension. Does so even if no suspension is recorded, because earlier
     * releases did not record them.
     */
    public void recover(Call call) throws HostException {
        suspension.recover();
        if (device().isPresent()) {
            dm(call, "--nolockfs", "resume", name);
        }
    }

    public void remove(Call call) throws HostException {
        for (Use use : snapshots()) {
            drop(use, call);
        }
        if (device().isPresent()) {
            dm(call, "remove", "--retry", name);
        }
    }

    /**
     * Takes a writable snapshot. Except for {@link Use#OLDER}, it excludes DRBD's metadata at the end of the disk.
     *
     * @param store where to create the sparse file that holds the changed blocks
     */
    public void take(Use use, Volume volume, Path store, Call call) throws HostException {
        long sectors = sectors(required());
        long bytes = use == Use.OLDER ? sectors * SECTOR : ManagedDrbd.deviceBytes(volume.bytes());
        drop(use, call);
        createStore(store, bytes);
        String loop = attach(store, call);
        try {
            String table = "0 " + bytes / SECTOR + " snapshot " + disk + " " + loop + (use == Use.OLDER ? " P " : " N ")
                    + CHUNK_SECTORS;
            dm(call, "create", "--notable", nameOf(use));
            dm(call, "load", nameOf(use), "--table", table);
            dm(call, "load", name, "--table", table(sectors, true));
            if (!whileSuspended(call, "resume", nameOf(use))) {
                drop(use, call);
                throw new HostException("the snapshot of " + disk + " took too long, and may have missed a write");
            }
        } finally {
            detach(loop);
        }
    }

    /** The device of a snapshot that has just been taken. */
    public Path taken(Use use) throws HostException {
        return snapshot(use).orElseThrow(() -> new HostException("the snapshot " + nameOf(use) + " has vanished"));
    }

    /** Whether the snapshot exists and its store has not failed. */
    public boolean isUsable(Use use, Call call) throws HostException {
        return snapshot(use).isPresent() && dm(call, "status", nameOf(use)).matches("(?s).* snapshot \\d+/.*");
    }

    public void drop(Use use, Call call) throws HostException {
        if (snapshot(use).isPresent()) {
            // Remove the snapshot before changing the table. Otherwise an interruption could leave a snapshot that the
            // layer's writes bypass.
            whileSuspended(call, "remove", "--retry", nameOf(use));
            if (snapshots().isEmpty()) {
                swap(table(sectors(required()), false), call);
            }
        }
    }

    /**
     * Reverts the disk to an {@link Use#OLDER} snapshot by writing the blocks in its store back. DRBD must be down.
     * Call again to finish an interrupted merge.
     */
    public void merge(Path store, Call call) throws HostException {
        drop(Use.OLDER, call);
        long sectors = sectors(required());
        if (!dm(call, "status", name).contains(" snapshot-merge ")) {
            String loop = attach(store, call);
            try {
                swap("0 " + sectors + " snapshot-merge " + disk + " " + loop + " P " + CHUNK_SECTORS, call);
            } finally {
                detach(loop);
            }
        }
        ProgressWatch watch = call.watch();
        while (!isMerged(call)) {
            watch.check("writing " + store + " back to " + disk);
            Poll.every(Duration.ofMillis(100)).pause();
        }
        swap(table(sectors, false), call);
    }

    private boolean isMerged(Call call) throws HostException {
        String status = dm(call, "status", name);
        Matcher used = MERGE.matcher(status);
        if (!used.find()) {
            throw new HostException("cannot restore the older state of " + disk + ": " + status.strip());
        }
        return used.group(1).equals(used.group(2));
    }

    private Path required() throws HostException {
        Optional<Path> device = device();
        if (device.isPresent()) {
            return device.get();
        }
        throw new HostException("cannot take a snapshot of " + disk + ": "
                + lacks().stream()
                        .map(lack -> "this appliance lacks " + lack.what() + " (" + lack.mend() + "); ")
                        .collect(Collectors.joining())
                + "the DRBD resource was started without its device-mapper layer. Reboot this appliance to add it");
    }

    private List<Use> snapshots() throws HostException {
        List<Use> found = new ArrayList<>();
        for (Use use : Use.values()) {
            snapshot(use).ifPresent(device -> found.add(use));
        }
        return found;
    }

    /** The snapshot-origin target does not forward discards, so the layer uses it only while it has snapshots. */
    private String table(long sectors, boolean origin) {
        return "0 " + sectors + (origin ? " snapshot-origin " + disk : " linear " + disk + " 0");
    }

    private void swap(String table, Call call) throws HostException {
        dm(call, "load", name, "--table", table);
        whileSuspended(call, "--nolockfs", "resume", name);
    }

    /**
     * Runs dmsetup while the layer is suspended. Returns whether the layer was still suspended when the command
     * finished.
     */
    private boolean whileSuspended(Call call, String... arguments) throws HostException {
        Path state = Path.of("/sys/block").resolve(required().getFileName()).resolve("dm/suspended");
        var commands = new Suspension.Commands(
                dmsetup("--nolockfs", "suspend", name), dmsetup("--nolockfs", "resume", name), LONGEST_SUSPENSION);
        return suspension.during(commands, call, () -> {
            dm(call, arguments);
            return StateFiles.read(state).orElse("").startsWith("1");
        });
    }

    private String dm(Call call, String... arguments) throws HostException {
        return exec.need(call, dmsetup(arguments), "");
    }

    /**
     * A dmsetup command that bypasses udev, which must not see a second device with the volume's UUID. The kernel
     * creates /dev/dm-N by itself.
     */
    private static List<String> dmsetup(String... arguments) {
        return Stream.concat(Stream.of("dmsetup", "--noudevrules", "--noudevsync"), Stream.of(arguments))
                .toList();
    }

    /** Attaches a loop device to the store, with direct I/O if its file system supports that. */
    private String attach(Path store, Call call) throws HostException {
        Exec.Output direct = exec.run(call, "losetup", "--find", "--show", "--direct-io=on", store.toString());
        return (direct.ok() ? direct.out() : exec.need(call, "losetup", "--find", "--show", store.toString())).strip();
    }

    /**
     * Detaches the loop device, which takes effect when the snapshot is removed. Runs even after the caller's deadline.
     */
    private void detach(String loop) throws HostException {
        exec.need(Call.within(Duration.ofSeconds(10)), "losetup", "--detach", loop);
    }

    /** Creates a store with room for every chunk and for their index. */
    public static void createStore(Path store, long bytes) throws HostException {
        Io.TERSE.run("cannot create " + store, () -> {
            Files.createDirectories(store.resolveSibling(""));
            Files.deleteIfExists(store);
            Files.createFile(store, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            try (RandomAccessFile file = new RandomAccessFile(store.toFile(), "rw")) {
                extend(file, ((bytes + bytes / 1024) >> 20) + 4);
            }
        });
    }

    /**
     * Sets the file's length, or a smaller one if the file system limits it (16 TiB on ext4). A snapshot that fills its
     * store becomes unusable.
     */
    private static void extend(RandomAccessFile file, long mebibytes) throws IOException {
        try {
            file.setLength(mebibytes << 20);
        } catch (IOException e) {
            if (mebibytes < 1 << 20) {
                throw e;
            }
            extend(file, mebibytes / 2);
        }
    }

    private static long sectors(Path device) throws HostException {
        return size(device) / SECTOR;
    }

    public static long size(Path device) throws HostException {
        return Io.TERSE.get("cannot read " + device, () -> {
            if (!Files.exists(device) || ((int) Files.getAttribute(device, "unix:mode") & 0xF000) != 0x6000) {
                throw new HostException(
                        device + " is not a block device; to list the disks, run: ls -l /dev/disk/by-id");
            }
            try (FileChannel channel = FileChannel.open(device, StandardOpenOption.READ)) {
                return channel.size();
            }
        });
    }
}
