package sfo.protocol.model;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A scheduled job that the active appliance runs on one of the group's volumes.
 *
 * @param name unique within the group
 * @param schedule a cron expression of five fields
 * @param zone the schedule's time zone, such as {@code Europe/Berlin}; a member with an older Java might not recognize
 *     the name
 * @param retention which snapshots to keep. For a snap, it applies to the volume. For a sync that sends btrfs or ZFS
 *     streams, it applies to the destination, which keeps only the newest snapshot if there is no limit
 * @param path for a sync or tier, the source directory relative to the volume's root; empty for the whole volume
 * @param destination for a sync or tier, a {@link Destination}; empty for other kinds
 * @param deletes whether a sync also deletes files at the destination
 * @param selection the files that a tier moves
 * @param since when the service was created or last enabled; runs that were due earlier do not count as missed
 * @param keepDeleted the days for which an rsync destination keeps deleted and overwritten files; empty if never set
 * @param secrets whether a sync copies passwords and CHAP secrets; empty for the default of {@link #copiesSecrets}
 */
public record AutoService(
        String name,
        Kind kind,
        String volume,
        String schedule,
        String zone,
        Retention retention,
        String path,
        String destination,
        boolean deletes,
        Selection selection,
        boolean enabled,
        Instant since,
        Optional<Integer> keepDeleted,
        Optional<Boolean> secrets) {
    /** The days for which a new sync keeps its earlier states. */
    public static final int KEEP_DAYS = 30;

    /**
     * The name of the plugin that covers the tools used by sync and tier services. A failover proceeds even if these
     * tools are missing.
     */
    public static final String COPYING = "auto-sync, auto-tier";

    /** The directories that hold secrets, snapshots and LUNs instead of users' files. */
    private static final List<String> RESERVED = List.of(".sfo", ".snapshots", "luns");

    public enum Kind {
        /** Takes read-only snapshots of the volume. */
        SNAP,
        /** Reads the whole volume and verifies its checksums. */
        SCRUB,
        /** Updates a copy at the destination. */
        SYNC,
        /** Moves the selected files to the destination. */
        TIER
    }

    /**
     * A snapshot is deleted when it exceeds either limit. The newest is always kept.
     *
     * @param count the maximum number; 0 for no limit
     * @param days the maximum age; 0 for no limit
     */
    public record Retention(int count, int days) {
        public static final Retention NONE = new Retention(0, 0);

        public Retention {
            atLeast("number of snapshots to keep", count);
            atLeast("days to keep", days);
        }
    }

    /**
     * Selects the files that meet all three conditions.
     *
     * @param pattern a glob with {@code *} and {@code ?}; empty for every file. If it contains {@code /}, it matches
     *     the path below the service's directory, otherwise the file name
     * @param days the minimum time since the last write
     * @param bytes the minimum size
     */
    public record Selection(String pattern, int days, long bytes) {
        public static final Selection NONE = new Selection("", 0, 0);

        public Selection {
            atLeast("days without a write", days);
            atLeast("size", bytes);
            if (pattern.length() > 200 || pattern.chars().anyMatch(c -> c < ' ')) {
                throw new Invalid(
                        "pattern", pattern, "at most 200 characters such as *.iso, without control characters");
            }
        }
    }

    public AutoService {
        atLeast("days to keep deleted files", keepDeleted.orElse(0));
        Names.name("job", name);
        Names.name("volume", volume);
        Names.path(path);
        if (Stream.of(path.split("/"))
                .filter(part -> !part.isEmpty() && !part.equals("."))
                .findFirst()
                .filter(RESERVED::contains)
                .isPresent()) {
            throw new Invalid("path", path, "a directory other than the reserved " + String.join(", ", RESERVED));
        }
        if (schedule.isBlank()) {
            throw new Invalid("schedule", schedule, "a cron expression of five fields, such as \"0 3 * * *\"");
        }
        boolean streams = false;
        if (kind == Kind.SYNC || kind == Kind.TIER) {
            streams = Destination.parse(destination).isStream();
        } else if (!destination.isEmpty() || !path.isEmpty()) {
            throw new Invalid(
                    "destination or path",
                    destination + path,
                    "no value; only --sync and --tier jobs have a destination or path");
        }
        if (keepDeleted.isPresent() && (kind != Kind.SYNC || streams)) {
            throw new Invalid(
                    "--keep-deleted",
                    keepDeleted.get(),
                    "no value; it applies only to a --sync with rsync. For snapshots and streams, use --keep-days");
        }
        if (secrets.isPresent() && kind != Kind.SYNC) {
            throw new Invalid("kind", kind, "SYNC, because --secrets applies only to --sync jobs");
        }
        if (!secrets.orElse(true) && Destination.parse(destination).kind() == Destination.Kind.ZFS) {
            throw new Invalid(
                    "destination",
                    destination,
                    "an rsync destination, because a ZFS stream cannot leave the volume's secrets out");
        }
        if (deletes && kind != Kind.SYNC) {
            throw new Invalid("kind", kind, "SYNC, because --delete applies only to --sync jobs");
        }
        if (streams && (kind == Kind.TIER || deletes || !path.isEmpty())) {
            throw new Invalid(
                    "destination",
                    destination,
                    "an rsync destination such as HOST:/DIRECTORY; zfs:// and btrfs:// destinations receive the whole volume"
                            + " and do not support --tier, --path or --delete");
        }
        if (retention.equals(Retention.NONE) ? kind == Kind.SNAP : kind != Kind.SNAP && !streams) {
            throw Invalid.of(
                    "retention",
                    name,
                    retention.count(),
                    "--keep or --keep-days for a --snap job; they are optional for a --sync to zfs:// or btrfs://"
                            + " and not allowed otherwise");
        }
        if ((kind == Kind.TIER) == selection.equals(Selection.NONE)) {
            throw Invalid.of(
                    "file selection",
                    name,
                    selection.pattern(),
                    "--older-than, --larger-than or --pattern for a --tier job; they are not allowed otherwise");
        }
    }

    /** @throws Invalid unless {@code text} names a time zone that is known here */
    public static String zone(String text) {
        try {
            ZoneId.of(text);
            return text;
        } catch (DateTimeException e) {
            throw new Invalid("time zone", text, "a time zone name such as UTC or Europe/Berlin");
        }
    }

    /** A copy that is enabled or disabled as of {@code at}. */
    public AutoService enabled(boolean is, Instant at) {
        return copy(draft -> {
            draft.enabled = is;
            draft.since = at;
        });
    }

    /** Returns a copy with the given options. An empty argument keeps the current value. */
    public AutoService withCopyOptions(Optional<Integer> days, Optional<Boolean> withSecrets) {
        return copy(draft -> {
            draft.keepDeleted = days.or(() -> keepDeleted);
            draft.secrets = withSecrets.or(() -> secrets);
        });
    }

    /** Returns a copy that deletes files at the destination, or does not. Deleted files are kept by default. */
    public AutoService withDeletes(boolean is) {
        return copy(draft -> {
            draft.deletes = is;
            draft.keepDeleted = keepDeleted.or(() -> Optional.of(KEEP_DAYS).filter(any -> is));
        });
    }

    public AutoService withRetention(Retention limits) {
        return copy(draft -> draft.retention = limits);
    }

    /** Runs that the new schedule had before {@code now} are not made up. */
    public AutoService withSchedule(String times, Instant now) {
        return copy(draft -> {
            draft.schedule = times;
            draft.since = now;
        });
    }

    /** The fields that {@link #copy} can change. */
    private final class Draft {
        String schedule = schedule();
        Retention retention = retention();
        boolean deletes = deletes();
        boolean enabled = enabled();
        Instant since = since();
        Optional<Integer> keepDeleted = keepDeleted();
        Optional<Boolean> secrets = secrets();
    }

    private AutoService copy(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new AutoService(
                name,
                kind,
                volume,
                draft.schedule,
                zone,
                draft.retention,
                path,
                destination,
                draft.deletes,
                selection,
                draft.enabled,
                draft.since,
                draft.keepDeleted,
                draft.secrets);
    }

    /** A copy with the defaults for a newly created service. Services from earlier releases have different defaults. */
    public AutoService withNewDefaults() {
        AutoService keeping = !lacksRetention()
                ? this
                : Destination.parse(destination).isStream()
                        ? withRetention(new Retention(0, KEEP_DAYS))
                        : withCopyOptions(Optional.of(KEEP_DAYS), Optional.empty());
        return keeping.withCopyOptions(
                Optional.empty(),
                secrets.or(() -> syncsTo(Destination.Kind.BTRFS) ? Optional.of(false) : Optional.empty()));
    }

    /** Whether this is a sync for which nobody has chosen how long its earlier states stay. It keeps none. */
    public boolean lacksRetention() {
        return kind == Kind.SYNC && keepDeleted.isEmpty() && retention.equals(Retention.NONE);
    }

    public boolean syncsTo(Destination.Kind type) {
        return kind == Kind.SYNC && Destination.parse(destination).kind() == type;
    }

    /**
     * Whether the copy includes the volume's secrets. By default, a btrfs or ZFS stream does and an rsync copy does
     * not.
     */
    public boolean copiesSecrets() {
        return secrets.orElse(syncsTo(Destination.Kind.BTRFS) || syncsTo(Destination.Kind.ZFS));
    }

    private static void atLeast(String what, long value) {
        if (value < 0) {
            throw new Invalid(what, value, "at least 0");
        }
    }

    /** Returns the name that this service gives to a snapshot taken at the given time. */
    public String snapshotAt(Instant at) {
        return snapshotPrefix() + SnapshotName.stamp(at);
    }

    /**
     * The prefix of this service's snapshot names. A snap service replaces any "-20" in its own name, because Samba's
     * Previous Versions takes the first "-20" in a snapshot's name as the start of the date.
     */
    private String snapshotPrefix() {
        return (kind == Kind.SNAP ? name.replace("-20", ".20") : name) + "-";
    }

    /**
     * The time in a snapshot's name; empty if the snapshot belongs to another service, even one with a similar name.
     */
    public Optional<Instant> took(String snapshot) {
        String prefix = snapshot.startsWith(snapshotPrefix()) ? snapshotPrefix() : name + "-";
        return snapshot.startsWith(prefix) ? SnapshotName.time(snapshot.substring(prefix.length())) : Optional.empty();
    }
}
