package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.iscsi.LunSpaceRules.Exposure;
import sfo.ops.iscsi.LunSpaceRules.LunFacts;
import sfo.ops.iscsi.LunSpaceRules.Room;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/**
 * Keeps the space of a served volume's LUNs reserved, also if their files came from an import, a restore or an earlier
 * release. Reports what it cannot reserve.
 */
final class LunSpace {
    private static final Logger LOG = LoggerFactory.getLogger(LunSpace.class);

    /** Each step delays the LUN's writes, and XFS wants this much free space even for a range that is allocated. */
    private static final long STEP = 16 << 20;

    /** How long one repair allocates. The next one continues. */
    private static final Duration SLICE = Duration.ofMillis(500);

    /** How often a reservation is checked, so that it follows snapshots and the pool's growth. */
    private static final Duration RECHECK = Duration.ofSeconds(15);

    private final LunDirectory directory;
    private final Map<Path, Long> resumeAt = new ConcurrentHashMap<>();

    /** The reservation that this agent has last given the dataset; negative if unknown. */
    private volatile long reserved = -1;

    private volatile long reservedAt;

    LunSpace(LunDirectory directory) {
        this.directory = directory;
    }

    LunDirectory directory() {
        return directory;
    }

    /** Reserves space for the files of the directory and {@code added} bytes, if it is a dataset. */
    void reserve(long added, Call call) throws HostException, IOException {
        reserved = -1;
        if (directory.isDataset()) {
            long needed = directory.needed(added);
            directory.reserve(needed, call);
            reserved = needed;
            reservedAt = System.nanoTime();
        }
    }

    /** Reserves what these LUNs of the volume lack, as far as there is room. */
    void repair(List<Lun> luns, Call call) throws HostException, IOException {
        keepReservation(call);
        Call slice = call.atMost(SLICE);
        for (Lun lun : luns) {
            Path file = directory.mount().resolve(lun.path());
            long holes = isWhole(lun) ? status(file).holes() : 0;
            if (holes > 0) {
                Room room = room(Files.getFileStore(file));
                if (room.allocates() && room.free() >= room.neededFor(holes)) {
                    allocate(file, slice);
                }
            }
        }
    }

    /** A file that is missing or too small is reported as offline. */
    private boolean isWhole(Lun lun) throws HostException {
        return AllocatedFiles.bytes(directory.mount().resolve(lun.path())) >= lun.bytes();
    }

    List<Reason> findings(GroupDefinition group, Volume volume, Call call) throws HostException, IOException {
        Map<Path, List<LunFacts>> byFolder = new LinkedHashMap<>();
        for (IscsiTarget target : group.targets()) {
            for (Lun lun : target.luns()) {
                if (lun.volume().equals(volume.name()) && isWhole(lun)) {
                    Path file = directory.mount().resolve(lun.path());
                    byFolder.computeIfAbsent(file.resolveSibling(""), any -> new ArrayList<>())
                            .add(new LunFacts(target, lun, file, status(file).holes(), Exposure.NONE));
                }
            }
        }
        List<Reason> found = new ArrayList<>();
        for (Map.Entry<Path, List<LunFacts>> folder : byFolder.entrySet()) {
            FileStore store = Files.getFileStore(folder.getKey());
            List<LunFacts> luns = folder.getValue();
            if (LunDirectory.isZfs(store)) {
                luns = onZfs(group, store, luns, call);
            } else if (LunDirectory.isBtrfs(store)) {
                luns = onBtrfs(volume, luns);
            }
            found.addAll(LunSpaceRules.findings(group.name(), luns, room(store)));
        }
        return found;
    }

    private void keepReservation(Call call) throws IOException {
        try {
            if (!directory.isDataset()
                    || directory.needed(0) != reserved
                    || System.nanoTime() - reservedAt > RECHECK.toNanos()) {
                reserve(0, call);
            }
        } catch (HostException e) {
            LOG.debug("Cannot reserve space for {}, so its LUNs count as unprotected", directory.path(), e);
        }
    }

    private static Room room(FileStore store) throws IOException {
        return new Room(store.getUsableSpace(), store.getTotalSpace(), !LunDirectory.isZfs(store));
    }

    private static LunInode.Status status(Path file) throws IOException {
        try (LunInode inode = LunInode.reading(file)) {
            return inode.status();
        }
    }

    private List<LunFacts> onZfs(GroupDefinition group, FileStore store, List<LunFacts> luns, Call call)
            throws HostException, IOException {
        if (store.getUsableSpace() >= LunSpaceRules.wanted(luns)) {
            return luns; // The exposure does not matter yet, and finding it takes a process.
        }
        LunFacts first = luns.get(0);
        boolean shared = (reserved < 0 || !first.file().startsWith(directory.path()))
                && group.shares().stream()
                        .anyMatch(share -> share.volume().equals(first.lun().volume()));
        boolean snapshots = !directory.zfs().snapshots(store.name(), call).isEmpty();
        Exposure exposure = snapshots ? Exposure.SNAPSHOTS : shared ? Exposure.SHARES : Exposure.NONE;
        return luns.stream().map(lun -> lun.with(exposure)).toList();
    }

    private List<LunFacts> onBtrfs(Volume volume, List<LunFacts> luns) throws HostException, IOException {
        List<LunFacts> found = new ArrayList<>();
        for (LunFacts lun : luns) {
            try (LunInode inode = LunInode.reading(lun.file())) {
                found.add(lun.with(exposure(volume, inode)));
            }
        }
        return found;
    }

    private void allocate(Path file, Call slice) {
        try (LunInode inode = LunInode.writing(file, directory.mount())) {
            long bytes = inode.status().bytes();
            for (long at = resumeAt.getOrDefault(file, 0L); at < bytes; at += STEP) {
                if (slice.left().isZero()) {
                    resumeAt.put(file, at);
                    return;
                }
                inode.allocate(at, Math.min(STEP, bytes - at));
            }
        } catch (IOException e) {
            LOG.debug("{} stays sparse, which the status reports", file, e);
        }
        resumeAt.remove(file);
    }

    private Exposure exposure(Volume volume, LunInode inode) throws HostException, IOException {
        if (volume.bySnapshots()) {
            return Exposure.SNAPSHOTS; // Each replication takes one, and a replica's files are all copy-on-write.
        }
        if (inode.isCopyOnWrite()) {
            return Exposure.COPY_ON_WRITE;
        }
        Path snapshots = directory.mount().resolve(Share.SNAPSHOTS);
        if (Files.notExists(snapshots)) {
            return Exposure.NONE;
        }
        // The directory's time also reveals a snapshot that has been destroyed.
        boolean changed = !Files.getLastModifiedTime(snapshots)
                .toInstant()
                .isBefore(inode.status().created());
        return changed || !RunFiles.list(snapshots).isEmpty() ? Exposure.SNAPSHOTS : Exposure.NONE;
    }
}
