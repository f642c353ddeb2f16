package sfo.ops.volume.qemu.rules;

import java.util.Optional;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Target;

/**
 * The name of a replica's export: {@code group/volume/claim/session/base}. The base is the session that the replica's
 * data is from.
 */
public final class ExportName {
    /** The base of a replica that has data from an unknown session. */
    public static final String UNKNOWN_BASE = "?";

    /** The base of a replica that has data, all of which must be written again. */
    static final String REWRITE = "!";

    /** The base of an empty replica. */
    private static final String NO_BASE = "-";

    private ExportName() {}

    /** The export that a replica with this record offers, or on which it receives its session. */
    public static Target target(MirrorRecord replica, String address) {
        return replica.target().orElseGet(() -> target(replica, address, replica.session(), replica.base()));
    }

    static Target target(MirrorRecord replica, String address, String session, String base) {
        String volume = replica.volume().name();
        String export = String.join(
                "/", replica.group(), volume, replica.claim().tag(), session, base.isEmpty() ? NO_BASE : base);
        return new Target(volume, address, replica.volume().port(), export);
    }

    /** Empty if the replica has no data. */
    public static Optional<String> base(Target target) {
        String base = target.export().substring(target.export().lastIndexOf('/') + 1);
        return base.equals(NO_BASE) || base.isEmpty() ? Optional.empty() : Optional.of(base);
    }

    public static String session(Target target) {
        String[] parts = target.export().split("/", -1);
        return parts.length < 2 ? "" : parts[parts.length - 2];
    }

    /** Whether a resync to this target compares or copies the whole volume, whatever the primary has tracked. */
    static boolean coversEverything(Target target) {
        return base(target)
                .filter(base -> !base.equals(UNKNOWN_BASE) && !base.equals(REWRITE))
                .isEmpty();
    }
}
