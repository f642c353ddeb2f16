package sfo.ops.volume;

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
    /** The step adapters that make a volume primary, and mirrored in a hand-over. */
    Adapter<Resource.PrimaryVolume> primary();

    Adapter<Resource.MirroredVolume> mirrored();

    default Growth growth() {
        return Growth.UNSIZED;
    }

    /** What is true of it here, from the daemons and from what was recorded. Never fails for a broken mirror: it says so. */
    MirrorState state(String group, Volume volume, Call call) throws HostException;

    /**
     * What a failover would find.
     *
     * @param unguarded of a disk that every member reaches: why it would take writes of others while it is primary here, for
     *     people; empty if it would not
     */
    record Found(MirrorState state, Optional<String> unguarded) {}

    /** The state as a failover would find it: a disk that is elsewhere is reached for that. */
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

    /** What a primary asks of the other side on its way; it waits for the answers. */
    @FunctionalInterface
    interface OtherSide {
        /** Both sides are equal: nothing is copied. */
        OtherSide EQUAL = () -> {};

        /** Its word that it has recorded what is about to happen to it: see {@link Mirror#targetBegins}. */
        void begins() throws HostException;

        /** {@link Mirror#sums} of its disk; everything is copied to one that does not tell. */
        default List<Long> sums(long first, int count) throws HostException {
            throw new HostException("the replica does not provide checksums of its disk");
        }
    }

    /** Bytes of a piece, as {@link #sums} has them. */
    int PIECE = 1 << 20;

    /** {@code listener} is told group and volume whenever the state of one may have changed. Called on any thread. */
    void watch(BiConsumer<String, String> listener);
}
