package sfo.ops.volume.drbd.facts;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.protocol.model.Volume;

/**
 * The node ID of a managed resource on DRBD 9: one end of the connection has ID 0, and the other has ID 1. drbdadm
 * derives the initial ID from the pair's addresses. From then on the ID is kept, because DRBD refuses metadata with
 * another ID.
 *
 * @param file preserves a running resource's ID when its disk fails or is replaced
 */
public record DrbdNodeId(Exec exec, DrbdFiles files, DrbdDisk local, Path file) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdNodeId.class);

    /** The time limit for reading the metadata, which allows for a disk that has to spin up. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(40);

    /** The node ID; empty on DRBD 8.4, and before the disk is first attached. */
    public Optional<Integer> get(Volume volume) throws HostException {
        if (local.backing(volume).isEmpty() || !files.isVersion9()) {
            return Optional.empty();
        }
        Optional<Integer> id =
                DrbdFiles.read(file).filter(text -> text.matches("[01]")).map(Integer::valueOf);
        if (id.isEmpty()) {
            id = inMetadata(volume);
            if (id.isPresent()) {
                DrbdFiles.write(file, id.get().toString());
            }
        }
        return id;
    }

    private Optional<Integer> inMetadata(Volume volume) {
        try {
            return DrbdSuperblock.read(exec, local.lowerDevice(volume), Call.within(READ_LIMIT))
                    .flatMap(DrbdSuperblock::nodeId)
                    .filter(id -> id <= 1);
        } catch (HostException e) {
            // Only warn, because the resource file must be written even if the disk has failed.
            LOG.warn("Cannot read the node ID of {}: {}", Drbdadm.resource(volume), e.getMessage());
            return Optional.empty();
        }
    }

    public void forget() throws HostException {
        DrbdFiles.delete(file);
    }

    public void set(int id) throws HostException {
        DrbdFiles.write(file, String.valueOf(id));
    }
}
