package sfo.ops.volume;

import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that finds differences between a primary and its replica. */
public interface Comparison {
    /**
     * Reads the checksums of up to {@code count} pieces from the local disk, starting at piece {@code first}. Writes
     * may continue meanwhile.
     */
    List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException;

    /** The engine's own comparison, if it has one. It is used instead of {@link #sums}. */
    default Optional<OnlineVerification> verification(String group, Volume volume) throws HostException {
        return Optional.empty();
    }

    interface OnlineVerification {
        /**
         * Compares the whole volume while it is served, and has the differing blocks copied to the replica afterwards.
         *
         * @return how many bytes differ
         */
        long run(Guard guard) throws HostException;
    }

    @FunctionalInterface
    interface Guard {
        /** Throws if the comparison must stop. */
        void check() throws HostException;
    }
}
