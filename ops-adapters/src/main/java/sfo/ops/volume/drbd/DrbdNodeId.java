package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.protocol.model.Volume;

/**
 * The node ID of a managed resource on DRBD 9: one end of the connection has ID 0, and the other has ID 1. drbdadm
 * derives the initial ID from the pair's addresses. From then on the ID is kept, because DRBD refuses metadata with
 * another ID. Call with the monitor of the {@link DrbdVolume} held.
 */
record DrbdNodeId(Exec exec, DrbdVolume side) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdNodeId.class);

    /** The time limit for reading the metadata, which allows for a disk that has to spin up. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(40);

    /** The file that preserves a running resource's ID when its disk fails or is replaced. */
    private Path file() {
        return side.file.sibling("node-id");
    }

    /** The node ID; empty on DRBD 8.4, and before the disk is first attached. */
    Optional<Integer> get(Volume volume) throws HostException {
        if (side.backing(volume).isEmpty() || !side.files().isVersion9()) {
            return Optional.empty();
        }
        Optional<Integer> id =
                DrbdFiles.read(file()).filter(text -> text.matches("[01]")).map(Integer::valueOf);
        if (id.isEmpty()) {
            id = inMetadata(volume);
            if (id.isPresent()) {
                DrbdFiles.write(file(), id.get().toString());
            }
        }
        return id;
    }

    private Optional<Integer> inMetadata(Volume volume) {
        try {
            return DrbdSuperblock.read(exec, side.lowerDevice(volume), Call.within(READ_LIMIT))
                    .flatMap(DrbdSuperblock::nodeId)
                    .filter(id -> id <= 1);
        } catch (HostException e) {
            // Only warn, because the resource file must be written even if the disk has failed.
            LOG.warn("Cannot read the node ID of {}: {}", DrbdVolume.resource(volume), e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Switches a replica to the other node ID if it has the same ID as its primary, which can happen on a spare or a
     * replacement. The switch needs new metadata, and therefore a full resync. The metadata is written before the ID
     * changes, because new metadata accepts any ID.
     */
    void yieldTo(int primary, Volume volume, Call call) throws HostException {
        if (get(volume).equals(Optional.of(primary))
                && side.status(volume, call)
                        .filter(now -> now.isPrimary() || now.isConnected())
                        .isEmpty()) {
            // Discard the older copy, because its metadata has the former node ID.
            side.older(volume).forget(call);
            side.writeMetadata(volume, false, call);
            DrbdFiles.write(file(), String.valueOf(1 - primary));
            side.connect(volume, call);
        }
    }

    void forget() throws HostException {
        DrbdFiles.delete(file());
    }
}
