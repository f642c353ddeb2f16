package sfo.ops.volume.qemu.rules;

import static sfo.ops.volume.qemu.rules.Command.Kind.ADD_BITMAP;
import static sfo.ops.volume.qemu.rules.Command.Kind.COUNT_FAILURE;
import static sfo.ops.volume.qemu.rules.Command.Kind.CUT_LINK;
import static sfo.ops.volume.qemu.rules.Command.Kind.CUT_OTHER_LINKS;
import static sfo.ops.volume.qemu.rules.Command.Kind.CUT_OTHER_LINKS_OR_WAIT;
import static sfo.ops.volume.qemu.rules.Command.Kind.DRAIN_MIRROR;
import static sfo.ops.volume.qemu.rules.Command.Kind.END_LINK;
import static sfo.ops.volume.qemu.rules.Command.Kind.RELEASE_VOTE_HOLD;
import static sfo.ops.volume.qemu.rules.Command.Kind.REPORT_CUT;
import static sfo.ops.volume.qemu.rules.Command.Kind.REPORT_LINK_DOWN;
import static sfo.ops.volume.qemu.rules.Command.Kind.REPORT_LINK_UP;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_RESYNC;

import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;

/**
 * When a primary continues without its replica. It stores SOLO before it ends a link, because the replica will lack the
 * next acknowledged write.
 */
public final class PrimaryRules {
    private PrimaryRules() {}

    /** What keeps writes waiting on a broken link, apart from the policy BLOCK. */
    public enum Hold {
        NONE,
        /** The write hold of an automatic failover has not passed yet (ADR 0009). */
        TIMED,
        /** Writes wait until the agent releases them (ADR 0011). */
        VOTE
    }

    /**
     * @param up whether there is a connection, and the replica has not stalled
     * @param unanswered whether the replica has left data unanswered for longer than {@link Timings#SUSPICION}
     * @param bitmaps only needed if {@link #needsBitmaps}
     */
    public record LinkFacts(boolean up, boolean unanswered, Job job, Hold hold, Bitmaps bitmaps) {}

    /** Whether {@link #observe} depends on the bitmaps, which cost a request to the daemon. */
    public static boolean needsBitmaps(CopyFacts facts, Job job) {
        return facts.record().sync() == Sync.SYNCING && job == Job.READY;
    }

    /** Whether QEMU is holding writes for a broken link that the agent could end. A timed hold counts from then. */
    public static boolean holdsWrites(CopyFacts facts, boolean up, Job job) {
        return facts.mirrors() && !facts.blocks() && job.runs() && !up;
    }

    /** Follows the mirror job and its connection, while no resync thread is running. */
    public static Decision<Command> observe(CopyFacts facts, LinkFacts link) {
        if (facts.mirrors()) {
            return whileMirroring(facts, link);
        }
        if (facts.record().sync() == Sync.SYNCING) {
            return whileSyncing(facts, link);
        }
        // End what is left if an agent was stopped just after it stored the record. While the connection is up, the
        // replica takes itself to be up to date.
        return link.job() != Job.NONE || link.up() ? facts.keep().run(END_LINK) : facts.keep();
    }

    private static Decision<Command> whileMirroring(CopyFacts facts, LinkFacts link) {
        Decision<Command> standalone =
                facts.store(facts.in(Sync.SOLO, facts.lastAlive())).run(END_LINK);
        if (!link.job().runs()) {
            return standalone.preparedBy(CUT_OTHER_LINKS);
        }
        if (facts.blocks()) {
            return follow(facts, link);
        }
        if (link.hold() == Hold.VOTE) {
            return facts.keep().run(!link.up() || link.unanswered() ? REPORT_LINK_DOWN : REPORT_LINK_UP);
        }
        // Check the connection too, because the job notices a lost link only on its next write.
        if (link.up()) {
            return follow(facts, link);
        }
        if (link.hold() == Hold.TIMED) {
            return facts.keep();
        }
        // If the other volumes' links cannot be blocked, hold writes for as long as QEMU allows. A failover can then
        // tell from the loss times that the replicas are not consistent with each other.
        boolean qemuWaits = facts.now().isBefore(facts.lastAlive().plus(Timings.WRITE_HOLD));
        return standalone.preparedBy(qemuWaits ? CUT_OTHER_LINKS_OR_WAIT : CUT_OTHER_LINKS);
    }

    private static Decision<Command> whileSyncing(CopyFacts facts, LinkFacts link) {
        MirrorRecord record = facts.record();
        // The job is ready although blocks are missing if the agent died in the last round of a resync.
        boolean incomplete =
                link.job() == Job.READY && link.bitmaps().areCopiedExcept(record.session()) != Evidence.YES;
        if (link.job().runs() && (link.up() || facts.blocks()) && !incomplete) {
            return follow(facts, link);
        }
        Decision<Command> standalone = facts.store(facts.in(Sync.SOLO, record.since()));
        return (link.up() ? standalone.run(COUNT_FAILURE) : standalone).run(END_LINK);
    }

    private static Decision<Command> follow(CopyFacts facts, LinkFacts link) {
        if (link.job() != Job.READY) {
            return facts.keep();
        }
        return facts.store(
                link.up() ? facts.in(Sync.REPLICATING, facts.now()) : facts.in(Sync.BLOCKED, facts.lastAlive()));
    }

    /**
     * Ends the link on request. If the volume has clients, the caller has already waited for the replica vote.
     *
     * @param unused whether no client can write to the volume
     * @param writesHeld whether the link was reported as down to the replica vote
     * @param bitmaps only needed in the state REPLICATING
     */
    public static Decision<Command> disconnect(CopyFacts facts, boolean unused, boolean writesHeld, Bitmaps bitmaps) {
        MirrorRecord record = facts.record();
        if (!facts.isRunningPrimary() || record.sync() == Sync.LOST) {
            return facts.keep();
        }
        if (writesHeld) {
            return release(facts, record.session(), true, true);
        }
        if (record.sync() == Sync.BLOCKED) {
            return facts.refuse(waiting(facts)
                    + " and cannot be delivered: repair the link first, or accept the loss of these writes");
        }
        Decision<Command> standalone =
                facts.store(facts.in(Sync.SOLO, facts.now())).preparedBy(STOP_RESYNC);
        if (record.sync() != Sync.REPLICATING) {
            return standalone.run(END_LINK);
        }
        Decision<Command> drained = standalone.run(DRAIN_MIRROR, END_LINK);
        if (bitmaps.has(Bitmaps.ORDERLY)) {
            return drained;
        }
        Command markEqual = ADD_BITMAP.of(Bitmaps.ORDERLY);
        if (!record.volume().mirrorsAsynchronously()) {
            return drained.preparedBy(markEqual);
        }
        // An asynchronous replica is equal only after the last write has been delivered, and only if no other follows.
        return unused ? drained.run(markEqual) : drained;
    }

    static String waiting(CopyFacts facts) {
        return "writes to " + facts.volume() + " are waiting for "
                + facts.record().target().map(Target::host).orElse("the replica");
    }

    /**
     * See {@link sfo.ops.volume.WriteHolding#releaseWrites}.
     *
     * @param writesHeld whether the link was reported as down to the replica vote
     */
    public static Decision<Command> release(CopyFacts facts, String link, boolean writesHeld, boolean discardable) {
        if (facts.record().role() != Role.PRIMARY || !facts.record().session().equals(link)) {
            return facts.keep();
        }
        if (!writesHeld || !facts.daemonRuns()) {
            return facts.keep().run(RELEASE_VOTE_HOLD);
        }
        return facts.store(facts.in(discardable ? Sync.LOST : Sync.SOLO, facts.lastAlive()))
                .preparedBy(CUT_OTHER_LINKS)
                .run(END_LINK, RELEASE_VOTE_HOLD);
    }

    /** Ends a link that has been blocked on purpose, without waiting for its requests. */
    public static Decision<Command> abandon(CopyFacts facts) {
        return facts.store(facts.in(Sync.SOLO, facts.now()))
                .preparedBy(REPORT_LINK_DOWN)
                .run(END_LINK);
    }

    /**
     * Lets the writes complete that the policy BLOCK is holding for a replica that no longer exists. A connection that is
     * still open is shut down first, or QEMU would wait for it to return while it cancels the job.
     */
    public static Decision<Command> stopWaiting(CopyFacts facts) {
        return facts.record().sync() == Sync.BLOCKED
                ? facts.store(facts.in(Sync.SOLO, facts.record().since())).run(REPORT_LINK_DOWN, END_LINK)
                : facts.keep();
    }

    /**
     * Cuts the link to a stalled replica, so that the replica records the loss before a write is acknowledged without it. The
     * policy BLOCK keeps the writes waiting instead.
     */
    public static Decision<Command> onStall(CopyFacts facts) {
        return facts.blocks() && facts.mirrors() ? facts.keep() : facts.keep().run(CUT_LINK, REPORT_CUT);
    }

    /** Makes writes wait, until the link is {@linkplain #abandon abandoned}. */
    public static Decision<Command> pause(CopyFacts facts) {
        return facts.keep().run(CUT_LINK);
    }

    /** Makes the next resync compare the copies. */
    public static Decision<Command> distrust(CopyFacts facts, Bitmaps bitmaps) {
        return facts.keep().preparedBy(bitmaps.dropAllExcept(""));
    }
}
