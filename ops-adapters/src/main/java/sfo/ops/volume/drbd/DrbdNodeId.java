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
 * The node ID of a managed resource on DRBD 9: 0 or 1, while the peer has the other. drbdadm derives the first one from the
 * pair's addresses. From then on it is kept, because DRBD refuses metadata with another ID. Call with the monitor of the
 * {@link DrbdVolume} held.
 */
record DrbdNodeId(Exec exec, DrbdVolume side) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdNodeId.class);

    /** The time limit for reading the metadata, which allows for a disk that has to spin up. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(40);

    /** The file that preserves a running resource's ID when its disk fails or is replaced. */
    private Path file() {
        return side.file.sibling("node-id");
    }

    /** Empty on DRBD 8.4, and before the first attach. */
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
            // A resource with a failed disk still needs its resource file.
            LOG.warn("Cannot read the node ID of {}: {}", DrbdVolume.resource(volume), e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Gives a replica the other ID if it has that of its primary, as a spare or a replacement may. That takes new metadata, and
     * so a full copy. New metadata accepts any ID, so it is written first.
     */
    void yieldTo(int primary, Volume volume, Call call) throws HostException {
        if (get(volume).equals(Optional.of(primary))
                && side.status(volume, call)
                        .filter(now -> now.isPrimary() || now.isConnected())
                        .isEmpty()) {
            side.older(volume).forget(call); // The older copy's metadata has the former node ID.
            side.writeMetadata(volume, false, call);
            DrbdFiles.write(file(), String.valueOf(1 - primary));
            side.connect(volume, call);
        }
    }

    void forget() throws HostException {
        DrbdFiles.delete(file());
    }
}
