package sfo.protocol.control;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * A snapshot of a volume.
 *
 * @param origin one of this class's constants
 * @param service the job that took it
 * @param appliance where the image is; empty if the snapshot is on the volume
 * @param id its name in the file system, which commands accept too
 * @param bytes the space that destroying it would free; empty if that was not measured
 * @param path what the restore replaced whose undo this snapshot is, from the volume's root
 */
public record SnapshotView(
        String group,
        String volume,
        String name,
        Instant takenAt,
        String origin,
        Optional<String> service,
        Optional<String> appliance,
        Optional<String> mountedAt,
        String id,
        Optional<Long> bytes,
        Optional<String> path) {
    public static final String MANUAL = "manual";
    public static final String SCHEDULED = "scheduled";
    public static final String SYNC = "sync";
    /** The origin of a snapshot that preserves the data that a restore replaced. */
    public static final String RESTORE = "restore";

    public static final String OTHER = "other";

    public SnapshotView withDetails(Optional<Long> size, Optional<String> undoes) {
        return new SnapshotView(group, volume, name, takenAt, origin, service, appliance, mountedAt, id, size, undoes);
    }

    public SnapshotView {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(takenAt, "takenAt");
        Objects.requireNonNull(origin, "origin");
        Objects.requireNonNull(id, "id");
    }
}
