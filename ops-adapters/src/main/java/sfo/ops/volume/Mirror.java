package sfo.ops.volume;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/**
 * This appliance's end of a volume's mirror, for operations outside plan steps: the replica's export, the resync and
 * the state. Everything that a state depends on is written to disk (fsync) before it takes effect, so a crash of the
 * agent or the appliance never makes a replica appear more up to date than it is. Methods block, are idempotent and
 * return within the call's deadline.
 */
public interface Mirror extends VolumeLifecycle, PrimaryRole, ReplicaRole, WriteHolding, Comparison {
    /** The adapter for the plan step that promotes a volume to primary. */
    Adapter<Resource.PrimaryVolume> primary();

    Adapter<Resource.MirroredVolume> mirrored();

    default Growth growth() {
        return Growth.UNSIZED;
    }

    /**
     * The volume's local state, from its daemons and its record. A broken mirror is reported as a state, not as an
     * exception.
     */
    MirrorState state(String group, Volume volume, Call call) throws HostException;

    /**
     * The volume as a failover would find it.
     *
     * @param unguarded why a shared disk cannot block other hosts' writes; empty if it can block them, or if the volume
     *     is not on a shared disk
     */
    record Found(MirrorState state, Optional<String> unguarded) {}

    /** Like {@link #state}, but first connects to a remote disk if necessary. */
    default Found reach(String group, Volume volume, Call call) throws HostException {
        return new Found(
                state(group, volume, call),
                volume.shared().map(disk -> "this appliance does not support disk reservations"));
    }

    /**
     * Problems of the volume on this appliance that its state does not show. They are reported by {@code sfo check} and
     * weighed before a failover, so this must be quick and change nothing.
     */
    default List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        return List.of();
    }

    /** The blocking requests that a primary makes to its replica while it connects. */
    @FunctionalInterface
    interface OtherSide {
        /** For replicas that are already identical, so that nothing is copied. */
        OtherSide EQUAL = () -> {};

        /** Returns once the replica has recorded that a resync begins; see {@link Mirror#targetBegins}. */
        void begins() throws HostException;

        /** Like {@link #begins}, and makes the secondary's tunnel accept the primary's key. */
        default void acceptTunnelKey(String publicKey) throws HostException {
            throw new HostException("the tunnel's key cannot be sent to the secondary");
        }

        /**
         * Like {@link #begins}, and makes the secondary change its DRBD node ID, which is the same as the primary's.
         */
        default void yieldNodeId(int id) throws HostException {
            throw new HostException("the node ID cannot be sent to the secondary");
        }

        /** Fetches the replica's {@link Mirror#sums}. If they are unavailable, the whole volume is copied. */
        default List<Long> sums(long first, int count) throws HostException {
            throw new HostException("the replica does not provide checksums of its disk");
        }

        /**
         * Returns the screen for one comparison.
         *
         * @param behindSince since when the replica has missed writes
         */
        default Screen screen(Instant behindSince) throws HostException {
            return Screen.NONE;
        }
    }

    /** The number of bytes that each checksum of {@link #sums} covers. */
    int PIECE = 1 << 20;

    /** Calls {@code listener} with the group and volume, on any thread, whenever a volume's state may have changed. */
    void watch(BiConsumer<String, String> listener);

    /**
     * Returns the call with a deadline that is {@linkplain Call#whileProgressing extended} for as long as this
     * appliance reads or writes the volume.
     */
    default Call whileProgressing(String group, Volume volume, Call call) {
        return call;
    }
}
