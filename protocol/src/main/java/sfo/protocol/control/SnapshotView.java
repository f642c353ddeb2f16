package sfo.protocol.control;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * A snapshot of a volume.
 *
 * @param origin one of this class's constants
 * @param service the auto-service that took it
 * @param appliance where the image is; empty if the snapshot is on the volume
 * @param id its name in the file system, which commands accept too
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
        String id) {
    public static final String MANUAL = "manual";
    public static final String SCHEDULED = "scheduled";
    public static final String SYNC = "sync";
    /** The origin of a snapshot that preserves the data that a restore replaced. */
    public static final String RESTORE = "restore";

    public static final String OTHER = "other";

    public SnapshotView {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(takenAt, "takenAt");
        Objects.requireNonNull(origin, "origin");
        Objects.requireNonNull(id, "id");
    }
}
