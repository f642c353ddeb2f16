package sfo.ops.volume.state;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;

/** The times and session ids that every back end writes into its mirror records. */
public final class RecordStamps {
    private RecordStamps() {}

    /** The current time, at the precision with which records store it. */
    public static Instant now() {
        return Instant.now().truncatedTo(ChronoUnit.MILLIS);
    }

    /** Identifies the current boot, as {@link MirrorRecord#boot} does. */
    public static String boot() {
        return MirrorRecord.bootIdentity();
    }

    /** A random id that distinguishes one replication link from earlier ones. */
    public static String newSession() {
        return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    }
}
