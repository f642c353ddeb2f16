package sfo.protocol.model;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parts of a snapshot's stored name, {@code LABEL[.KIND]-TIME}. Manual snapshots are named like scheduled
 * snapshots, so they are replicated and shown as Previous Versions too.
 *
 * @param label the operator's name for the snapshot, or the name of its job
 * @param kind {@code manual} or {@code restore}; empty for a job
 */
public record SnapshotName(String label, String kind, Instant takenAt) {
    /** The prefix of the snapshots that replicate a ZFS dataset. */
    public static final String RESERVED = "sfo-";

    private static final Pattern FORM =
            Pattern.compile("([a-z0-9][a-z0-9_.-]*?)(?:\\.(manual|restore))?-(\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z)");
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    /** Parses a stored name; empty if another tool took the snapshot. */
    public static Optional<SnapshotName> parse(String id) {
        Matcher parts = FORM.matcher(id);
        if (!parts.matches()) {
            return Optional.empty();
        }
        String kind = Objects.requireNonNullElse(parts.group(2), "");
        return time(parts.group(3)).map(at -> new SnapshotName(parts.group(1).replace('.', '-'), kind, at));
    }

    /** A time as it appears in the names of snapshots and of a copy's states. */
    public static String stamp(Instant time) {
        return STAMP.format(time);
    }

    /** The reverse of {@link #stamp}; empty if the text has another form. */
    public static Optional<Instant> time(String stamp) {
        try {
            return Optional.of(STAMP.parse(stamp, Instant::from));
        } catch (DateTimeParseException notATime) {
            return Optional.empty();
        }
    }

    /** Whether an operator's command took the snapshot. */
    public static boolean isRequested(String id) {
        return parse(id).filter(name -> !name.kind.isEmpty()).isPresent();
    }

    /** The name that operators see. */
    public static String shown(String id) {
        return isRequested(id) ? parse(id).orElseThrow().label : id;
    }

    /**
     * The stored name. Any "-20" in the label is replaced, because Samba takes the first "-20" as the start of the
     * date.
     */
    public String id() {
        return label.replace("-20", ".20") + (kind.isEmpty() ? "" : "." + kind) + "-" + STAMP.format(takenAt);
    }
}
