package sfo.ops.volume;

import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/**
 * This appliance's end of a volume's mirror, for operations outside plan steps: the replica's export, the resync and
 * the state. Everything that a state depends on is written to disk (fsync) before it takes effect, so a crash of the
 * agent or the appliance never makes a replica appear more up to date than it is. Methods block, are idempotent and
 * return within the call's deadline.
 */
public interface Mirror {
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

    /**
     * Throws if {@link #create} would refuse the backing. Changes nothing.
     *
     * @param wipe whether existing data may be erased
     */
    default void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {}

    /** Throws unless the backing is the disk that this appliance has recorded for the volume. */
    default void verifyBacking(String group, Volume volume, Call call) throws HostException {}

    /** Erases the signatures on an unused backing. Leaves an intact replica of this volume alone. */
    default void wipeBacking(String group, Volume volume, Call call) throws HostException {}

    /** Creates volumes from existing data. */
    default ExistingVolumes existing() throws HostException {
        throw new HostException("--keep-data needs the built-in mirror, which this appliance does not have");
    }

    default DrbdProvider drbdProvider() throws HostException {
        throw new HostException("this appliance cannot create DRBD resources");
    }

    /** Throws if {@link #recover} would not find the volume. Changes nothing. */
    default void checkRecoverable(String group, Volume volume, Call call) throws HostException {}

    /** Takes over a volume whose data is intact but whose record was lost. Never formats. */
    default void recover(String group, Volume volume, Call call) throws HostException {
        adopt(group, volume, call);
    }

    /** Makes the backing (a sparse file of the volume's size; a device must be large enough) and the record NEW. */
    void create(String group, Volume volume, Call call) throws HostException;

    /** As {@link #create}, where it is served first: what is there already becomes the volume, if its kind allows that. */
    default void adopt(String group, Volume volume, Call call) throws HostException {
        create(group, volume, call);
    }

    /** Puts the file system on a volume that is primary and has none; refused if it has something on it. */
    void format(String group, Volume volume, Call call) throws HostException;

    /** Ends the daemons and forgets the record; a backing file of ours is removed. Refused while it is primary. */
    void destroy(String group, Volume volume, Call call) throws HostException;

    /**
     * Opens the export, under a name that carries {@code claim}, for the primary that made it; any other export of the
     * volume is closed first. What is here stays as fit as it was until {@link #targetBegins}; {@code equal}: both sides
     * are known to be equal. What a former primary wrote alone is copied aside first: refused until that is done. Refused
     * while primary here, or for a claim lower than the recorded one.
     */
    Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException;

    /**
     * The primary reaches the export and is about to copy: records INCONSISTENT, on disk when this returns. Refused for
     * another claim or target than the export's.
     */
    void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException;

    /**
     * The primary says that this side has everything: records REPLICATING. Refused for another claim than the export's, and
     * for another {@link MirrorState#link}: what was complete then may be in the middle of a resync now.
     */
    void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException;

    /** Closes the export. A replica in sync is recorded CLEAN if the primary ended in order, else LOST since now. */
    void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException;

    /**
     * Primary: begins to mirror to {@code target}, copying only what changed since the link broke where that is known for
     * certain, else what differs by checksums; everything if it has nothing yet, nothing if {@code equal}. Returns when it
     * has begun; {@link #watch} tells the rest.
     *
     * @param other asked when the export is reached, before the first byte is copied; not if {@code equal}
     */
    void connect(String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException;

    /** What a primary asks of the other side on its way; it waits for the answers. */
    @FunctionalInterface
    interface OtherSide {
        /** Both sides are equal: nothing is copied. */
        OtherSide EQUAL = () -> {};

        /** Its word that it has recorded what is about to happen to it: see {@link #targetBegins}. */
        void begins() throws HostException;

        /** {@link Mirror#sums} of its disk; everything is copied to one that does not tell. */
        default List<Long> sums(long first, int count) throws HostException {
            throw new HostException("the replica does not provide checksums of its disk");
        }
    }

    /**
     * Clients may write to the primary volume from now on. Until then, what is released again counts as what it was
     * before its promotion; from then on it has writes of its own, unless it was mirrored to the end.
     */
    default void serves(String group, Volume volume, Call call) throws HostException {}

    /**
     * Sets whether the primary acknowledges no write for ten seconds after it loses its replica, instead of continuing standalone
     * at once. An automatic failover relies on that. The setting outlasts the agent.
     */
    default void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Sets whether the next link holds writes after the loss of its replica until {@link #releaseWrites}, with or without an
     * agent (ADR 0011). A mirror that can do so reports {@link MirrorState#hold}.
     */
    default void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Lets a primary continue without its replica, unless it has another link by now.
     *
     * @param discardable whether the writes from now on do not count as diverged
     */
    default void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {}

    /** Primary: ends the mirror in order, the last write delivered; the volume goes on SOLO. A held link awaits its release. */
    void disconnect(String group, Volume volume, Call call) throws HostException;

    /** The same for a volume that no client uses any more, which needs no release. */
    default void disconnectUnused(String group, Volume volume, Call call) throws HostException {
        disconnect(group, volume, call);
    }

    /** Primary without a link: forgets what the other side has, so that the next {@link #connect} finds that out. Writes
     * that were waiting for the replica complete without it. */
    default void distrust(String group, Volume volume, Call call) throws HostException {}

    /** Called on the primary at a system shutdown, after the unmount. The volume keeps its role. */
    default void shutDown(String group, Volume volume, Call call) throws HostException {}

    /** Bytes of a piece, as {@link #sums} has them. */
    int PIECE = 1 << 20;

    /**
     * Checksums of what is on this appliance's own side, read from its disk: of {@code count} pieces from the piece
     * {@code first} on, fewer where the volume ends. Nothing is locked: it may be written to meanwhile.
     */
    List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException;

    /** {@code listener} is told group and volume whenever the state of one may have changed. Called on any thread. */
    void watch(BiConsumer<String, String> listener);
}
