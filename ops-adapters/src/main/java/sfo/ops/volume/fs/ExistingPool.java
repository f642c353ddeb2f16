package sfo.ops.volume.fs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * Moves the mountpoints of an existing pool below {@code /VOLUME}, because {@link PoolImport} mounts no dataset
 * elsewhere. Meanwhile the pool is imported below a private directory, so that its mounts cannot hide another volume.
 */
public final class ExistingPool {
    /** The user property that stores a dataset's previous mountpoint for the administrator. */
    private static final String PREVIOUS = "sfo:old-mountpoint";

    private final Zfs zfs;
    private final Path disk;
    private final Path altRoot;

    /** @param altRoot the private directory for the import; this class creates and removes it */
    public ExistingPool(Zfs zfs, Path disk, Path altRoot) {
        this.zfs = zfs;
        this.disk = disk;
        this.altRoot = altRoot;
    }

    /** Moves the pool's mountpoints. Returns a message for each dataset that has moved or will not be mounted. */
    public List<String> prepare(String group, Volume volume, Claim claim, Call call) throws HostException {
        PoolLabel label = PoolLabel.read(zfs, disk, call)
                .orElseThrow(() -> new HostException("zdb -l found no ZFS pool on " + disk));
        if (imported(label, call).filter(pool -> !isPrivate(pool)).isPresent()) {
            // Nothing to do: an interrupted creation has already prepared the pool and imported it for serving.
            return List.of();
        }
        release(label, call);
        // Keep the pool's name if possible, so that the pool is unchanged if the checks below reject it.
        boolean taken =
                zfs.imported(pool -> pool.name().equals(label.name()), call).isPresent();
        String name = taken ? volume.pool(group) : label.name();
        try {
            CreatedDirectories.make(altRoot);
            zfs.importPool(disk, label.guid(), name, altRoot, call);
            needServable(name, claim, call);
            return move(name, Path.of("/", volume.name()), call);
        } finally {
            release(label, call);
        }
    }

    private Optional<Zfs.Pool> imported(PoolLabel label, Call call) throws HostException {
        return zfs.imported(pool -> pool.guid().equals(label.guid()), call);
    }

    private boolean isPrivate(Zfs.Pool pool) {
        return pool.altRoot().equals(altRoot.toString());
    }

    private void needServable(String pool, Claim claim, Call call) throws HostException {
        String served = zfs.get(PoolImport.CLAIM, pool, call);
        if (!served.isEmpty() && !served.equals(Json.text(claim))) {
            throw new HostException("pool " + pool + " may belong to another group: it was last served under the claim "
                    + served + ". If no group uses it any more, import it, run zfs inherit " + PoolImport.CLAIM + " "
                    + pool + ", and export it");
        }
        if (zfs.get("readonly", pool, call).equals("on")) {
            throw new HostException("the root dataset of pool " + pool + " has readonly=on; expected a writable one");
        }
        for (Zfs.Dataset dataset : zfs.datasets(pool, call)) {
            if (!zfs.ifKnown("encryption", dataset.name(), call).orElse("off").equals("off")) {
                throw new HostException(
                        "dataset " + dataset.name() + " is encrypted, and the agent cannot load its key in a failover");
            }
        }
    }

    private List<String> move(String pool, Path newRoot, Call call) throws HostException {
        List<Zfs.Dataset> datasets = new ArrayList<>(zfs.datasets(pool, call));
        datasets.sort(Comparator.comparing(Zfs.Dataset::mountPoint).reversed());
        for (Zfs.Dataset dataset : datasets) {
            if (dataset.mounted()) {
                zfs.needFree(call, "zfs", "unmount", dataset.name());
            }
        }
        String oldRoot = stored(zfs.get("mountpoint", pool, call));
        List<String> notes = new ArrayList<>();
        for (String[] row :
                zfs.table(3, call, "zfs", "get", "-H", "-r", "-o", "name,value,source", "mountpoint", pool)) {
            String old = stored(row[1]);
            if (row[0].equals(pool) || !List.of("local", "received").contains(row[2])) {
                continue;
            }
            if (!old.startsWith("/")) {
                notes.add("Dataset " + row[0] + " is not mounted, because its mountpoint is " + old + ".");
            } else if (!Path.of(old).startsWith(newRoot)) {
                Path moved = moved(Path.of(old), oldRoot, newRoot);
                setMountpoint(row[0], old, moved, call);
                notes.add("Dataset " + row[0] + " has moved from " + old + " to directory " + newRoot.relativize(moved)
                        + " of the volume.");
            }
        }
        // Move the root dataset last, so that a retry after a crash computes the same paths.
        if (!oldRoot.equals(newRoot.toString())) {
            setMountpoint(pool, oldRoot, newRoot, call);
        }
        return notes;
    }

    /**
     * A dataset's new mountpoint. A path below the pool's root keeps its place relative to the root. Any other path is
     * appended to the new root.
     */
    static Path moved(Path old, String oldRoot, Path newRoot) {
        boolean inside = old.startsWith(oldRoot) && !old.equals(Path.of(oldRoot));
        return newRoot.resolve(Path.of(inside ? oldRoot : "/").relativize(old));
    }

    private void setMountpoint(String dataset, String old, Path moved, Call call) throws HostException {
        zfs.set(PREVIOUS, old, dataset, call);
        zfs.set("mountpoint", moved.toString(), dataset, call);
    }

    /** Removes the alternate root, which ZFS puts in front of a reported mountpoint. */
    private String stored(String reported) {
        return Path.of(reported).startsWith(altRoot) ? "/" + altRoot.relativize(Path.of(reported)) : reported;
    }

    private void release(PoolLabel label, Call call) throws HostException {
        Optional<Zfs.Pool> pool = imported(label, call);
        if (pool.isPresent()) {
            zfs.export(pool.get().name(), altRoot, call);
        }
        zfs.releaseDevice(pool.map(Zfs.Pool::name).orElse(label.name()), disk, call);
        if (!Files.exists(altRoot)
                || Mounts.all().stream().anyMatch(m -> m.point().startsWith(altRoot))) {
            return;
        }
        try (Stream<Path> tree = Files.walk(altRoot)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                    Files.delete(path);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot remove the empty mount points in " + altRoot + ": " + e.getMessage(), e);
        }
    }
}
