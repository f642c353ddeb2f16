package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.Share;

/**
 * A volume's directory for LUN files. On btrfs, its files are overwritten in place. In a ZFS pool, which cannot do that,
 * it is a dataset with a reservation.
 *
 * @param pool the name that the volume's pool has, if it has one
 */
public record LunDirectory(Zfs zfs, Path mount, String pool) {
    /** The least that files must leave unused in a pool with LUNs. */
    private static final long UNUSED_BYTES = 8 << 20;

    static boolean isZfs(FileStore store) {
        return store.type().endsWith("zfs");
    }

    static boolean isBtrfs(FileStore store) {
        return store.type().equals("btrfs");
    }

    Path path() {
        return mount.resolve(Share.LUNS);
    }

    private String dataset() {
        return pool + "/" + Share.LUNS;
    }

    /** Keeps an existing directory. */
    public void create(Call call) throws HostException {
        Io.TYPED.run("cannot create " + path(), () -> {
            FileStore store = Files.getFileStore(mount);
            if (Files.notExists(path())) {
                if (isZfs(store) && store.name().equals(pool)) {
                    zfs.need(call, "zfs", "create", dataset());
                } else {
                    Files.createDirectory(path());
                }
                Files.setPosixFilePermissions(path(), PosixFilePermissions.fromString("rwx------"));
            }
            if (isBtrfs(store)) {
                try (LunInode directory = LunInode.reading(path())) {
                    directory.disableCopyOnWrite();
                }
            }
        });
    }

    boolean isDataset() throws IOException {
        return AllocatedFiles.isMounted(path())
                && Files.getFileStore(path()).name().equals(dataset());
    }

    /** The reservation that the dataset needs for its files and {@code added} bytes, with their metadata. */
    long needed(long added) throws IOException {
        try (Stream<Path> files = Files.list(path())) {
            long bytes = added
                    + files.filter(Files::isRegularFile)
                            .mapToLong(file -> file.toFile().length())
                            .sum();
            return bytes + bytes / 64;
        }
    }

    /**
     * Reserves the bytes, and limits the root dataset so that its files cannot take the last of the pool. ZFS assumes that
     * pending writes take many times their size. If that exceeds a reservation, it delays them while the pool has any
     * free space, but otherwise fails them.
     */
    void reserve(long bytes, Call call) throws HostException {
        Map<String, Long> found = properties(call);
        ToLongFunction<String> ofLuns = name -> found.getOrDefault(dataset() + " " + name, 0L);
        ToLongFunction<String> ofRoot = name -> found.getOrDefault(pool + " " + name, 0L);
        // Snapshots count against a reservation.
        long reservation = bytes == 0 ? 0 : bytes + ofLuns.applyAsLong("usedbysnapshots");
        long free = ofLuns.applyAsLong("available") - Math.max(0, reservation - ofLuns.applyAsLong("used"));
        long gap = (ofRoot.applyAsLong("used") + free) / 256 + UNUSED_BYTES;
        long limit = bytes == 0 ? 0 : ofRoot.applyAsLong("referenced") + Math.max(0, free - gap);
        if (ofLuns.applyAsLong("reservation") != reservation) {
            zfs.set("reservation", size(reservation), dataset(), call);
        }
        if (Math.abs(ofRoot.applyAsLong("refquota") - limit) > gap / 4) {
            zfs.set("refquota", size(limit), pool, call);
        }
    }

    /** The properties of both datasets from one moment, by dataset and name. */
    private Map<String, Long> properties(Call call) throws HostException {
        String names = "used,referenced,usedbysnapshots,available,reservation,refquota";
        return zfs.table(3, call, "zfs", "get", "-Hp", "-o", "name,property,value", names, pool, dataset()).stream()
                .filter(row -> row[2].matches("\\d+")) // An old pool has no usedbysnapshots.
                .collect(Collectors.toMap(row -> row[0] + " " + row[1], row -> Long.parseLong(row[2])));
    }

    private static String size(long bytes) {
        return bytes == 0 ? "none" : Long.toString(bytes);
    }
}
