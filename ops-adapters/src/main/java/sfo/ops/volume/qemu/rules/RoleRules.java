package sfo.ops.volume.qemu.rules;

import static sfo.ops.volume.qemu.rules.Command.Kind.ABORT_FRONT_END;
import static sfo.ops.volume.qemu.rules.Command.Kind.CLOSE_EXPORT;
import static sfo.ops.volume.qemu.rules.Command.Kind.CUT_OTHER_LINKS;
import static sfo.ops.volume.qemu.rules.Command.Kind.FORGET_FRONT_END;
import static sfo.ops.volume.qemu.rules.Command.Kind.RELEASE_VOTE_HOLD;
import static sfo.ops.volume.qemu.rules.Command.Kind.RESTART_AS_REPLICA;
import static sfo.ops.volume.qemu.rules.Command.Kind.RESUME_TRACKING;
import static sfo.ops.volume.qemu.rules.Command.Kind.SERVE;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_DAEMONS;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_FRONT_END;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_OUTDATED_DAEMON;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_RESYNC;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * What a copy records when it is promoted or demoted.
 *
 * <p>With the policy BLOCK, a former primary remembers its last link for as long as its claim lasts. The replica still
 * offers that export, and takes any connection to it as proof that it has missed no write.
 */
public final class RoleRules {
    private RoleRules() {}

    /**
     * Whether a promotion must first wait for the replica vote, because a primary with held writes would serve without
     * its replica. That happens after a daemon's restart or a failed growth. In any other promotion, the voters have
     * already recorded the replica as outdated, or the link continues.
     */
    public static boolean awaitsVote(CopyFacts facts) {
        return hasClients(facts) && !(facts.mirrors() && facts.daemonRuns());
    }

    /** Whether the volume has been primary without interruption by a reboot. */
    private static boolean hasClients(CopyFacts facts) {
        return facts.record().role() == Role.PRIMARY && (facts.isOfThisBoot() || facts.daemonRuns());
    }

    /** @param shutDownEqual whether the copies were identical when this primary's appliance was shut down */
    public static Decision<Command> promote(CopyFacts facts, Volume defined, Claim claim, Evidence shutDownEqual) {
        MirrorRecord record = facts.record();
        if (facts.isRunningPrimary()) {
            // A volume that is in use keeps its size until it is grown.
            return facts.store(record.under(claim)
                            .of(defined.withBytes(record.volume().bytes())))
                    .run(SERVE);
        }
        // Keep the larger size, so that a definition from before the volume grew cannot truncate its file system.
        Volume volume =
                defined.withBytes(Math.max(defined.bytes(), record.volume().bytes()));
        if (record.role() == Role.PRIMARY) {
            return restart(facts, volume, claim, shutDownEqual);
        }
        if (record.sync() == Sync.INCONSISTENT) {
            return facts.refuse(facts.volume() + " is inconsistent: a resync has been incomplete since "
                    + record.since() + ", so this replica cannot be promoted. Bring the primary back online first");
        }
        Sync was = record.sync() == Sync.REPLICATING ? Sync.LOST : record.sync();
        Instant since = record.sync() == Sync.REPLICATING ? facts.lastAlive() : record.since();
        boolean remembers =
                facts.blocks() && record.role() == Role.IDLE && record.claim().equals(claim);
        MirrorRecord next = (remembers ? record : record.linked("", "", Optional.empty()))
                .after(Optional.of(new MirrorRecord.Prior(record.role(), record.claim(), was, since, record.boot())))
                .under(claim)
                .of(volume)
                .was(Role.PRIMARY, Sync.SOLO, was == Sync.LOST ? since : facts.now(), facts.boot());
        return facts.store(next)
                .preparedBy(List.of(RELEASE_VOTE_HOLD, CLOSE_EXPORT, FORGET_FRONT_END))
                .run(STOP_OUTDATED_DAEMON, SERVE);
    }

    /** Starts a primary whose daemon has exited. Its link has ended with that daemon. */
    private static Decision<Command> restart(CopyFacts facts, Volume volume, Claim claim, Evidence shutDownEqual) {
        MirrorRecord record = facts.record();
        boolean alone = record.sync() == Sync.SOLO || record.sync() == Sync.SYNCING;
        Decision<Command> decision = facts.store(facts.in(Sync.SOLO, alone ? record.since() : facts.lastAlive())
                .under(claim)
                .of(volume));
        if (!hasClients(facts)) {
            decision = decision.preparedBy(RELEASE_VOTE_HOLD);
        }
        if (!alone) {
            decision = decision.preparedBy(CUT_OTHER_LINKS);
        }
        if (shutDownEqual == Evidence.YES) {
            decision = decision.run(RESUME_TRACKING.of(Bitmaps.since(record.session())));
        }
        return decision.run(SERVE);
    }

    /**
     * Demotes a primary that has no clients and no running link.
     *
     * @param served whether clients may have written, so that the state before the promotion cannot be restored
     */
    public static Decision<Command> demote(CopyFacts facts, boolean served, Bitmaps bitmaps) {
        Optional<MirrorRecord.Prior> prior = facts.record().prior();
        MirrorRecord next;
        if (bitmaps.isClean(Bitmaps.ORDERLY) == Evidence.YES) {
            next = facts.record().was(Role.IDLE, Sync.CLEAN, facts.now(), facts.boot());
        } else {
            next = prior.isPresent() && !served ? facts.record().again(prior.get()) : facts.ended();
        }
        boolean remembers = facts.blocks() && next.role() == Role.IDLE;
        return facts.store((remembers ? next : next.linked("", "", Optional.empty())).after(Optional.empty()))
                .run(RELEASE_VOTE_HOLD);
    }

    public static Decision<Command> served(CopyFacts facts) {
        return facts.store(facts.record().served());
    }

    /** Reverts the promotion of a volume that was primary before. */
    public static Decision<Command> restore(CopyFacts facts, Claim claim, boolean wasServing) {
        return facts.record().role() == Role.PRIMARY
                ? facts.store(facts.record().under(claim)).runIf(!wasServing, STOP_DAEMONS)
                : facts.keep();
    }

    /**
     * Precedes {@link #demote}. A FUSE daemon on a disk with read errors may still be retrying a read-ahead, and QEMU 10 aborts
     * if it reconnects while the mirror ends.
     */
    public static Decision<Command> prepareToDemote(CopyFacts facts, boolean mounted, boolean retriesReads) {
        return facts.keep().runIf(mounted, STOP_FRONT_END).run(STOP_RESYNC).runIf(retriesReads, ABORT_FRONT_END);
    }

    /**
     * Follows {@link #demote}. After a reboot, a replica's daemon starts only when a primary connects, because the backing may
     * now be missing, be mounted by the host, or be a different disk.
     */
    public static Decision<Command> stopServing(
            CopyFacts facts, boolean wasReplica, boolean rebooted, boolean diskFailed) {
        return facts.keep().run(wasReplica && !rebooted && !diskFailed ? RESTART_AS_REPLICA : STOP_DAEMONS);
    }

    /** The link stays up: the standby trusts its replica only if the link ends when the primary's appliance goes down. */
    public static Decision<Command> shutDown(CopyFacts facts) {
        return facts.keep().runIf(facts.isRunningPrimary(), STOP_FRONT_END);
    }

    /** Whether this is a primary whose replica has every acknowledged write. */
    public static boolean mirrorsSynchronously(MirrorRecord record) {
        return record.role() == Role.PRIMARY
                && record.sync() == Sync.REPLICATING
                && record.volume().mode() == Volume.Mode.SYNCHRONOUS;
    }
}
