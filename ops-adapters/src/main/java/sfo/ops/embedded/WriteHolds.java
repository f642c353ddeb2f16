package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Which of an appliance's volumes hold writes for the replica vote (ADR 0011). Changes require the world's lock. */
record WriteHolds(World world, String appliance) {
    /** Sets whether the next link gets a hold. The setting survives a power cut. */
    void arm(VolumeId id, boolean armed) throws IOException {
        if (armed) {
            Disk.write(setting(id), true);
        } else {
            Files.deleteIfExists(setting(id));
        }
    }

    void onConnected(VolumeId id, String link) throws IOException {
        if (Files.exists(setting(id))) {
            Disk.write(runFile(id), link);
        } else {
            release(id);
        }
    }

    void release(VolumeId id) throws IOException {
        Files.deleteIfExists(runFile(id));
    }

    /** The primary's link whose hold has not been released. */
    Optional<String> link(VolumeId id) throws IOException {
        return Disk.read(runFile(id), String.class);
    }

    Hold state(VolumeId id, Role role, Sync sync) throws IOException {
        boolean held = role == Role.PRIMARY && link(id).isPresent();
        if (held && sync == Sync.BLOCKED) {
            return Hold.WAITING;
        }
        if (!Files.exists(setting(id))) {
            return held ? Hold.STALE : Hold.OFF;
        }
        return role != Role.PRIMARY || (held && sync == Sync.REPLICATING) ? Hold.ON : Hold.STALE;
    }

    private Path setting(VolumeId id) {
        return new Volumes(world, appliance).folder(id).resolve("hold");
    }

    private Path runFile(VolumeId id) {
        return world.run(appliance).resolve("holds").resolve(id.group()).resolve(id.volume());
    }
}
