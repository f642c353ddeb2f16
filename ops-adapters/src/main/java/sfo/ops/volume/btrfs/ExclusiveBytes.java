package sfo.ops.volume.btrfs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.btrfs.TreeCursor.Key;

/**
 * Measures the data that only one snapshot has. {@code btrfs filesystem du} opens every file for that. This reads only the
 * blocks that were written since the snapshot before, and asks who else uses an extent only if neither neighbour has it.
 * The layouts are those of linux/btrfs_tree.h.
 */
public final class ExclusiveBytes {
    private static final long ROOT_TREE = 1;
    private static final int EXTENT_DATA = 108;
    private static final int ROOT_ITEM = 132;
    private static final int ROOT_REF = 156;
    /** An older root item has no UUIDs. */
    private static final int ROOT_ITEM_BYTES = 311;

    private static final Key FIRST = new Key(0, 0, 0);
    private static final Key LAST = new Key(-256, 255, -1);
    private static final UUID NONE = new UUID(0, 0);

    private static final Comparator<Reference> ORDER = Comparator.comparingLong(Reference::subvolume)
            .thenComparingLong(Reference::inode)
            .thenComparingLong(Reference::offset);

    /**
     * @param origin the subvolume of which this is a snapshot
     * @param created the transaction that created it
     */
    private record Subvolume(long id, UUID uuid, UUID origin, long created, boolean readOnly) {
        static Subvolume of(long id, ByteBuffer item) {
            return item.limit() < ROOT_ITEM_BYTES
                    ? new Subvolume(id, NONE, NONE, 0, false)
                    : new Subvolume(
                            id, uuid(item, 247), uuid(item, 263), item.getLong(303), (item.getLong(208) & 1) != 0);
        }

        private static UUID uuid(ByteBuffer item, int at) {
            return new UUID(item.getLong(at), item.getLong(at + 8));
        }

        boolean isSiblingOf(Subvolume other) {
            return !origin.equals(NONE) && origin.equals(other.origin);
        }
    }

    /** What the measurements of one list of snapshots share, so that it is read only once. */
    public static final class Subvolumes {
        /** Without those that are being deleted. */
        private final Map<Long, Subvolume> byId = new HashMap<>();

        private final Map<Long, List<Long>> nested = new HashMap<>();
    }

    private final TreeCursor.Requests requests;
    private final Map<Long, Subvolume> subvolumes;
    private final Map<Long, List<Long>> nested;
    /** The IDs of the snapshot and of the subvolumes that are nested in it. */
    private final List<Long> own = new ArrayList<>();

    private ExclusiveBytes(Subvolumes known, TreeCursor.Requests requests) {
        subvolumes = known.byId;
        nested = known.nested;
        this.requests = requests;
    }

    /** The bytes of file data that deleting the snapshot, with its nested subvolumes, would free. */
    public static long of(Path snapshot, Subvolumes known, Call call) throws HostException {
        ExclusiveBytes measure = new ExclusiveBytes(known, (request, argument) -> {
            call.check("measuring snapshots");
            return withHandle(snapshot, handle -> handle.query(request, argument));
        });
        long id = withHandle(snapshot, BtrfsHandle::subvolumeId);
        if (!known.byId.containsKey(id)) {
            measure.readSubvolumes();
        }
        measure.findOwn(id);
        long bytes = 0;
        for (Subvolume each : measure.subvolumes.values()) {
            bytes += measure.own.contains(each.id) ? measure.in(each) : 0;
        }
        return bytes;
    }

    private interface Use<T> {
        T of(BtrfsHandle handle) throws IOException;
    }

    /** Opens the snapshot for one request only, because an open directory keeps the volume from being unmounted. */
    private static <T> T withHandle(Path snapshot, Use<T> use) throws HostException {
        return Io.TYPED.get("cannot measure " + snapshot, () -> {
            try (BtrfsHandle handle = new BtrfsHandle(snapshot)) {
                return use.of(handle);
            }
        });
    }

    private void readSubvolumes() throws HostException {
        Subvolumes read = new Subvolumes();
        TreeCursor items = new TreeCursor(requests, ROOT_TREE, 0, LAST);
        for (boolean more = items.seek(FIRST); more; more = items.next()) {
            Key key = items.key();
            if (key.type() == ROOT_ITEM && items.data().getInt(216) > 0) {
                read.byId.put(key.object(), Subvolume.of(key.object(), items.data()));
            } else if (key.type() == ROOT_REF) {
                read.nested
                        .computeIfAbsent(key.object(), any -> new ArrayList<>())
                        .add(key.offset());
            }
        }
        // A read that fails halfway leaves nothing for the next measurement.
        subvolumes.putAll(read.byId);
        nested.putAll(read.nested);
    }

    private void findOwn(long snapshot) {
        own.add(snapshot);
        for (int next = 0; next < own.size(); next++) {
            own.addAll(nested.getOrDefault(own.get(next), List.of()));
        }
    }

    private long in(Subvolume subvolume) throws HostException {
        List<Subvolume> others = subvolumes.values().stream()
                .filter(other -> !own.contains(other.id))
                .toList();
        // An earlier snapshot of the same origin has every block of this one that is older than itself.
        Optional<Subvolume> earlier = others.stream()
                .filter(other -> other.isSiblingOf(subvolume) && other.readOnly && other.created <= subvolume.created)
                .max(Comparator.comparingLong(Subvolume::created));
        List<TreeCursor> neighbours = Stream.concat(successor(subvolume, others).stream(), earlier.stream())
                .map(other -> new TreeCursor(requests, other.id, 0, LAST))
                .toList();
        long since = earlier.map(other -> other.created + 1).orElse(0L);
        TreeCursor items = new TreeCursor(requests, subvolume.id, since, LAST);
        long bytes = 0;
        for (boolean more = items.seek(FIRST); more; more = items.next()) {
            long address = address(items);
            Key key = items.key();
            if (address != 0
                    && !isAt(key, address, neighbours)
                    && isFirstUseOfOwn(address, new Reference(subvolume.id, key.object(), key.offset()))) {
                bytes += items.data().getLong(29);
            }
        }
        return bytes;
    }

    private static boolean isAt(Key key, long address, List<TreeCursor> trees) throws HostException {
        for (TreeCursor tree : trees) {
            if (tree.seek(key) && address(tree) == address) {
                return true;
            }
        }
        return false;
    }

    /** The subvolume that most likely has the same extents. Any other would give the same result, but later. */
    private static Optional<Subvolume> successor(Subvolume subvolume, List<Subvolume> others) {
        return others.stream()
                .filter(other -> other.created > subvolume.created
                        && (other.isSiblingOf(subvolume) || other.origin.equals(subvolume.uuid)))
                .min(Comparator.comparingLong(Subvolume::created))
                .or(() -> others.stream()
                        .filter(other -> !other.uuid.equals(NONE) && other.uuid.equals(subvolume.origin))
                        .findAny());
    }

    /** The address of the current item's extent; 0 for a hole, for data within the item, and for any other item. */
    private static long address(TreeCursor items) {
        return items.key().type() == EXTENT_DATA && items.data().get(20) != 0
                ? items.data().getLong(21)
                : 0;
    }

    /** Whether only the snapshot uses the extent. It is true for just one of its uses, so that it is counted once. */
    private boolean isFirstUseOfOwn(long address, Reference use) throws HostException {
        List<Reference> all = Reference.to(address, true, requests).stream()
                .filter(reference -> subvolumes.containsKey(reference.subvolume()))
                .toList();
        return all.stream().allMatch(reference -> own.contains(reference.subvolume()))
                && all.stream().min(ORDER).equals(Optional.of(use));
    }
}
