package sfo.protocol.model;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Something that whoever holds a group does with one of its volumes, by a schedule.
 *
 * @param name unique within the group
 * @param schedule a cron expression of five fields
 * @param zone the time zone that the schedule is meant in, such as {@code Europe/Berlin} or {@code UTC}; not every appliance
 *     need know it: a new one of an older Java may not
 * @param retention of a snap: which snapshots stay; of a sync by streams: which stay at the destination, by default the last
 * @param path of a sync and a tier: the folder, relative to the volume's root, that it is about; empty for all of it
 * @param destination of a sync and a tier, as {@link Destination} has it; empty for other kinds
 * @param deletes of a sync: whether what is gone here goes at the destination, too
 * @param selection of a tier: which files
 * @param since when it was made or enabled last: what was due before that is not missed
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
        Instant since) {
    /** Part of a snapshot's name, which sorts by it. */
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    /** By this name surveys say what syncs and tiers lack; a failover is not refused for it. */
    public static final String COPYING = "auto-sync, auto-tier";

    /** What lies there is not the users': secrets, snapshots, disks of initiators. */
    private static final List<String> RESERVED = List.of(".sfo", ".snapshots", "luns");

    public enum Kind {
        /** read-only snapshots, on the volume itself */
        SNAP,
        /** all that is on the volume is read, and compared with its checksums */
        SCRUB,
        /** a copy elsewhere is made equal to it */
        SYNC,
        /** files that fit move elsewhere */
        TIER
    }

    /**
     * A snapshot goes when either limit says so; the newest stays.
     *
     * @param count at most so many; 0 for no such limit
     * @param days none older than that; 0 for no such limit
     */
    public record Retention(int count, int days) {
        public static final Retention NONE = new Retention(0, 0);

        public Retention {
            atLeast("number of snapshots to keep", count);
            atLeast("days to keep", days);
        }
    }

    /**
     * A file fits if it meets all of these.
     *
     * @param pattern {@code *} and {@code ?} stand for any characters and for one; with a {@code /} it is about the path from
     *     the service's folder, else about the name alone; empty for every file
     * @param days not written to for so long
     * @param bytes at least so large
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
        Names.name("auto-service", name);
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
                    "no value; only --sync and --tier services have a destination or path");
        }
        if (deletes && kind != Kind.SYNC) {
            throw new Invalid("kind", kind, "SYNC, because --delete applies only to --sync services");
        }
        if (streams && (kind == Kind.TIER || deletes || !path.isEmpty())) {
            throw new Invalid(
                    "destination",
                    destination,
                    "an rsync destination such as HOST:/DIRECTORY; zfs:// and btrfs:// destinations receive the whole volume"
                            + " and do not support --tier, --path or --delete");
        }
        if (retention.equals(Retention.NONE) ? kind == Kind.SNAP : kind != Kind.SNAP && !streams) {
            throw new Invalid(
                    "retention of " + name,
                    retention.count(),
                    "--keep or --keep-days for a --snap service; they are optional for a --sync to zfs:// or btrfs://"
                            + " and not allowed otherwise");
        }
        if ((kind == Kind.TIER) == selection.equals(Selection.NONE)) {
            throw new Invalid(
                    "file selection of " + name,
                    selection.pattern(),
                    "--older-than, --larger-than or --pattern for a --tier service; they are not allowed otherwise");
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

    /** The same, from {@code at} on. */
    public AutoService enabled(boolean is, Instant at) {
        return new AutoService(
                name, kind, volume, schedule, zone, retention, path, destination, deletes, selection, is, at);
    }

    private static void atLeast(String what, long value) {
        if (value < 0) {
            throw new Invalid(what, value, "at least 0");
        }
    }

    /** The name of the snapshot that it takes then. */
    public String snapshotAt(Instant at) {
        return snapshotPrefix() + STAMP.format(at);
    }

    /** For Previous Versions, Samba expects the date at the first "-20" in a snapshot's name. */
    private String snapshotPrefix() {
        return (kind == Kind.SNAP ? name.replace("-20", ".20") : name) + "-";
    }

    /** When it took the snapshot of that name; empty if another one did, whose name may begin as its own does. */
    public Optional<Instant> took(String snapshot) {
        String prefix = snapshot.startsWith(snapshotPrefix()) ? snapshotPrefix() : name + "-";
        try {
            return snapshot.startsWith(prefix)
                    ? Optional.of(STAMP.parse(snapshot.substring(prefix.length()), Instant::from))
                    : Optional.empty();
        } catch (DateTimeParseException another) {
            return Optional.empty();
        }
    }
}
