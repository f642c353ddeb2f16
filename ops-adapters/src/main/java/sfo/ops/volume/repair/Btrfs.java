package sfo.ops.volume.repair;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.btrfs.Reference;
import sfo.ops.volume.btrfs.TreeCursor;
import sfo.ops.volume.btrfs.TreeCursor.Key;
import sfo.ops.volume.fs.Mounts;

/**
 * The kernel's interface to one mounted btrfs file system. The layouts are those of linux/btrfs.h.
 *
 * @param subvolume the path of the mounted subvolume within the file system
 * @param device the device's directory in sysfs, which has the kernel's name for it
 * @param sysfs its directory in /sys/fs/btrfs, which is named after its UUID
 */
record Btrfs(Path root, Path subvolume, Path device, Path sysfs) {
    private static final long SYNC = 0x9408;
    private static final long SCRUB_CANCEL = 0x941C;
    private static final long FS_INFO = 0x8400941FL;
    private static final int ENOENT = 2;
    private static final int ENOTCONN = 107;

    record Item(Key key, ByteBuffer data) {}

    /** Empty unless the disk is mounted as btrfs. */
    static Optional<Btrfs> on(Path disk) throws HostException {
        Optional<Mounts.Mount> mount = Mounts.of(disk).stream().findFirst();
        if (mount.isEmpty() || !mount.get().type().equals("btrfs")) {
            return Optional.empty();
        }
        Path source = Path.of(mount.get().source());
        try (Stream<Path> all = Files.list(Path.of("/sys/fs/btrfs"))) {
            Path device = BlockStat.directory(source)
                    .orElseThrow(() -> new IOException("sysfs does not list " + source))
                    .toRealPath();
            Path sysfs = all.filter(one -> Files.exists(one.resolve("devices/" + device.getFileName())))
                    .findFirst()
                    .orElseThrow(() -> new IOException("it does not list " + device));
            return Optional.of(
                    new Btrfs(mount.get().point(), Path.of(mount.get().root()), device, sysfs));
        } catch (NoSuchFileException e) {
            throw new HostException(e.getFile() + " does not exist; in a container, mount the host's /sys/fs/btrfs", e);
        } catch (IOException e) {
            throw new HostException("cannot read /sys/fs/btrfs: " + e.getMessage(), e);
        }
    }

    String attribute(String name) throws HostException {
        return Io.TYPED.get(
                "cannot read " + sysfs.resolve(name),
                () -> Files.readString(sysfs.resolve(name)).strip());
    }

    /** Whether {@link Block} can verify this file system: it has one device and the default checksum. */
    boolean isVerifiable() throws HostException {
        return attribute("checksum").startsWith("crc32c") && devices().size() == 1;
    }

    private List<Path> devices() throws HostException {
        return Io.TYPED.list("cannot list the devices of " + root, sysfs.resolve("devinfo"), "*");
    }

    /** The failed reads and checksums that the file system has counted, on any appliance. */
    long errors() throws HostException {
        long errors = 0;
        for (Path each : devices()) {
            try {
                for (String line : Files.readAllLines(each.resolve("error_stats"))) {
                    if (line.matches("(read|corruption|generation)_errs \\d+")) {
                        errors += Long.parseLong(line.substring(line.indexOf(' ') + 1));
                    }
                }
            } catch (NoSuchFileException beforeLinux514) {
                return 0;
            } catch (IOException e) {
                throw new HostException("cannot read the error counters of " + root + ": " + e, e);
            }
        }
        return errors;
    }

    void sync() throws HostException {
        ioctl(SYNC, Descriptor.argument(8), 0);
    }

    /**
     * A freeze waits for a scrub or a balance, and blocks all writes meanwhile. Cancels the former and refuses the
     * latter.
     */
    void prepareFreeze() throws HostException {
        String operation = attribute("exclusive_operation");
        if (!operation.equals("none") && !operation.endsWith("paused")) {
            throw new HostException("btrfs is busy with this operation: " + operation);
        }
        ioctl(SCRUB_CANCEL, Descriptor.argument(8), ENOTCONN);
    }

    /** The items of a tree between two keys, inclusive. A tree that does not exist has none. */
    List<Item> search(long tree, Key first, Key last) throws HostException {
        List<Item> items = new ArrayList<>();
        TreeCursor cursor = new TreeCursor(this::query, tree, 0, last);
        for (boolean more = cursor.seek(first); more; more = cursor.next()) {
            ByteBuffer data = cursor.data();
            items.add(new Item(
                    cursor.key(), Descriptor.argument(data.limit()).put(data).clear()));
        }
        return items;
    }

    /** Empty for free space and metadata. */
    List<Reference> references(long logical) throws HostException {
        return Reference.to(logical, false, this::query);
    }

    private boolean query(long request, ByteBuffer argument) throws HostException {
        return ioctl(request, argument, ENOENT);
    }

    /** Returns false for the errno {@code harmless}. Checks the UUID first, because the volume may have been unmounted. */
    private boolean ioctl(long request, ByteBuffer argument, int harmless) throws HostException {
        try (Descriptor open = Descriptor.open(root, 0).orElseThrow(() -> new HostException("cannot open " + root))) {
            ByteBuffer info = Descriptor.argument(1024);
            ByteBuffer uuid = ByteBuffer.wrap(
                    HexFormat.of().parseHex(String.valueOf(sysfs.getFileName()).replace("-", "")));
            if (open.ioctl(FS_INFO, info) != 0 || !info.slice(16, 16).equals(uuid)) {
                throw new HostException(root + " is no longer mounted");
            }
            int errno = open.ioctl(request, argument);
            if (errno != 0 && errno != harmless) {
                throw new HostException(
                        "btrfs at " + root + " failed ioctl 0x" + Long.toHexString(request) + " with errno " + errno);
            }
            return errno == 0;
        }
    }
}
