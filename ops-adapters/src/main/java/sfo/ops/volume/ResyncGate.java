package sfo.ops.volume;

import java.time.Instant;
import java.util.BitSet;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.protocol.model.ResyncProgress;

/** For an engine that resyncs by itself: holds a resync back until what it will overwrite has passed the screen. */
public interface ResyncGate {
    /**
     * What the engine's metadata on one disk says that the next resync must copy.
     *
     * @param blank whether the disk has never held the volume, so that it has nothing to lose
     * @param suspect whether it marks more than its writes, because of a crash or because a full copy was requested
     * @param pieces a {@link BitSet} of {@linkplain Mirror#PIECE pieces}
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Marks(boolean blank, boolean suspect, byte[] pieces) {
        /** Stands for a replica whose marks are unknown. */
        public static final Marks NONE = new Marks(false, false, new byte[0]);

        private BitSet marked() {
            return BitSet.valueOf(pieces);
        }

        /**
         * The pieces that a resync from this disk may overwrite although no write explains their difference. After a crash,
         * the engine marks all that was recently used. A replica has marks of its own only for that reason, from a
         * verification, or for a full copy.
         */
        public BitSet unexplained(Marks replica) {
            BitSet found = replica.blank ? new BitSet() : replica.marked();
            if (!replica.blank && (suspect || !found.isEmpty())) {
                found.or(marked());
            }
            return found;
        }
    }

    /** Reads the local disk's marks. Those for recent writes may be missing. */
    Marks marks() throws HostException;

    /** Since when the replica has missed writes, if a resync waits at the gate. Never waits. */
    Optional<Instant> waitingSince() throws HostException;

    void report(ResyncProgress progress);

    /** Lets the waiting resync begin. */
    void open() throws HostException;
}
