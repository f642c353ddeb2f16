package sfo.ops.volume.qemu.rules;

import static sfo.ops.volume.qemu.rules.Command.Kind.CLOSE_EXPORT;
import static sfo.ops.volume.qemu.rules.Command.Kind.DROP_OLDER_COPY;
import static sfo.ops.volume.qemu.rules.Command.Kind.FORGET_OUTSIDE_CHANGES;
import static sfo.ops.volume.qemu.rules.Command.Kind.KEEP_OLDER_COPY;
import static sfo.ops.volume.qemu.rules.Command.Kind.OPEN_EXPORT;
import static sfo.ops.volume.qemu.rules.Command.Kind.RESTORE_OLDER_COPY;
import static sfo.ops.volume.qemu.rules.Command.Kind.RESUME_OLDER_COPY;
import static sfo.ops.volume.qemu.rules.Command.Kind.SAVE_SPLIT_BRAIN_COPY;
import static sfo.ops.volume.qemu.rules.ExportName.UNKNOWN_BASE;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * What a replica records, and which export it offers. Whether it may be overwritten is not decided here: the agent
 * decides that for every engine before it asks for an export.
 */
public final class SecondaryRules {
    /** How long the new primary of a handover has to connect before the link counts as lost. */
    private static final Duration FIRST_LINK = Duration.ofSeconds(10);

    /** How long after the link has ended a replica may still be reopened as identical to its primary. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    private SecondaryRules() {}

    /**
     * @param address this appliance's address in the storage network
     * @param newSession the name for the session, if a new one begins
     */
    public record Request(Volume volume, Claim claim, String address, String newSession) {}

    /**
     * @param exportOpen whether the daemon has an export for a primary, with the current keys
     * @param unchanged whether nothing but the mirror has written to the disk
     * @param writesWorked whether the disk has completed every write, as far as the mirror has seen
     */
    public record DiskFacts(Evidence exportOpen, Evidence unchanged, Evidence writesWorked) {}

    /**
     * Follows the connection.
     *
     * @param hears whether the primary has been heard recently
     * @param everLinked whether a connection has been seen in this session
     */
    public static Decision<Command> observe(CopyFacts facts, boolean hears, boolean everLinked) {
        MirrorRecord record = facts.record();
        if (hears && record.sync() == Sync.LOST && !record.session().isEmpty()) {
            // The primary has reconnected. With the policy BLOCK, it acknowledged no write while the link was down.
            // Otherwise, an agent has died before it could close the export.
            return facts.blocks()
                    ? facts.store(facts.in(Sync.REPLICATING, facts.now()))
                    : facts.keep().run(CLOSE_EXPORT);
        }
        boolean mayStillCome = !everLinked
                && facts.daemonRuns()
                && facts.isOfThisBoot()
                && facts.now().isBefore(record.since().plus(FIRST_LINK));
        if (hears || record.sync() != Sync.REPLICATING || mayStillCome) {
            return facts.keep();
        }
        Decision<Command> lost = facts.store(record.was(Role.SECONDARY, Sync.LOST, facts.lastAlive(), record.boot()));
        // Close the export, so that no delayed write can arrive through it.
        return facts.blocks() ? lost : lost.run(CLOSE_EXPORT);
    }

    /** Opens the export for a handover or a growth, in which both copies are known to be identical. */
    public static Decision<Command> openEqual(CopyFacts facts, Request request, Evidence unchanged) {
        Sync sync = facts.record().sync();
        if (List.of(Sync.SOLO, Sync.SYNCING, Sync.INCONSISTENT, Sync.OUTDATED).contains(sync)) {
            return facts.refuse(facts.volume() + " is " + sync + ", so it is not identical to its primary");
        }
        MirrorRecord next = under(facts, request)
                .linked(request.newSession(), base(facts, unchanged), Optional.empty())
                .was(Role.SECONDARY, Sync.REPLICATING, facts.now(), facts.boot());
        return export(facts, next, request);
    }

    /** Precedes {@link #openEqual} in a growth, whose primary has just ended this link. */
    public static Decision<Command> admitReopening(CopyFacts facts, String link) {
        MirrorRecord record = facts.record();
        boolean whole = record.sync() == Sync.REPLICATING || record.sync() == Sync.LOST;
        boolean same = record.role() == Role.SECONDARY && record.session().equals(link);
        return !whole || !same || facts.lastAlive().plus(FRESH).isBefore(facts.now())
                ? facts.refuse("the replica of " + facts.volume() + " may no longer be up to date")
                : facts.keep();
    }

    /** Whether {@link #open} depends on the daemon's export, which costs a request to the daemon. */
    public static boolean needsExport(CopyFacts facts) {
        return facts.daemonRuns()
                && facts.record().role() == Role.SECONDARY
                && (facts.record().target().isPresent() || facts.blocks());
    }

    /** Opens the export for a resync. The replica keeps its state until the primary {@link #begin}s. */
    public static Decision<Command> open(CopyFacts facts, Request request, DiskFacts disk) {
        MirrorRecord record = facts.record();
        if (isLinked(facts) && record.claim().equals(request.claim())) {
            // This may be a delayed request from before the primary connected. It must not reset a replica in use.
            return facts.keep();
        }
        if (offers(facts, request, disk)) {
            // A repeated request. Keep the export, because closing it while the primary connects may hang the daemon.
            return facts.keep();
        }
        MirrorRecord next = under(facts, request);
        if (mayWait(facts, request.volume(), request.claim())) {
            return disk.exportOpen() == Evidence.YES ? facts.keep() : export(facts, next, request);
        }
        // After a failed write, even a block that reads back correctly may not be on the disk, so rewrite everything.
        String known = base(facts, disk.unchanged());
        String base = disk.writesWorked() == Evidence.YES || known.isEmpty() ? known : ExportName.REWRITE;
        MirrorRecord is = record.role() == Role.PRIMARY ? facts.ended() : record;
        boolean whole = is.sync() == Sync.REPLICATING || is.sync() == Sync.CLEAN;
        Target offer = ExportName.target(next, request.address(), request.newSession(), base);
        Decision<Command> decision = export(
                facts,
                next.was(Role.SECONDARY, whole ? Sync.LOST : is.sync(), is.since(), is.boot())
                        .linked("", base, Optional.of(offer)),
                request);
        return hasDivergedWrites(record) ? decision.preparedBy(SAVE_SPLIT_BRAIN_COPY) : decision;
    }

    private static MirrorRecord under(CopyFacts facts, Request request) {
        return facts.record().of(request.volume()).under(request.claim()).after(Optional.empty());
    }

    /** Closes the old export first. QEMU does not report an export's name, so an open export must match the record. */
    private static Decision<Command> export(CopyFacts facts, MirrorRecord next, Request request) {
        return facts.store(next)
                .preparedBy(CLOSE_EXPORT)
                .run(OPEN_EXPORT.of(ExportName.target(next, request.address()).export()));
    }

    private static boolean isLinked(CopyFacts facts) {
        return facts.record().role() == Role.SECONDARY
                && !facts.record().session().isEmpty()
                && facts.daemonRuns()
                && facts.connected();
    }

    private static boolean offers(CopyFacts facts, Request request, DiskFacts disk) {
        MirrorRecord record = facts.record();
        return record.role() == Role.SECONDARY
                && record.claim().equals(request.claim())
                && record.volume().bytes() == request.volume().bytes()
                && disk.exportOpen() == Evidence.YES
                && record.target()
                        .filter(offer -> offer.host().equals(request.address()))
                        .filter(offer -> ExportName.coversEverything(offer) || disk.unchanged() == Evidence.YES)
                        .isPresent();
    }

    /**
     * Whether the session can continue. With the policy BLOCK, the primary's writes wait for this same export, so the
     * replica has missed no acknowledged write. A primary that did not wait refuses the export; closing the target then
     * ends the session.
     */
    public static boolean mayWait(CopyFacts facts, Volume volume, Claim claim) {
        MirrorRecord record = facts.record();
        return volume.onLinkLoss() == Volume.LinkLoss.BLOCK
                && record.role() == Role.SECONDARY
                && record.claim().equals(claim)
                && !record.session().isEmpty()
                && (record.sync() == Sync.LOST || record.sync() == Sync.REPLICATING)
                && facts.isCertain();
    }

    /**
     * Whether this copy may have writes that its peer lacks, and that no split-brain copy holds yet. An asynchronous
     * primary is always ahead of its replica, unless its mirror stopped cleanly.
     */
    private static boolean hasDivergedWrites(MirrorRecord record) {
        boolean ahead = record.volume().mirrorsAsynchronously()
                && (record.role() == Role.PRIMARY || record.sync() == Sync.LOST);
        return record.role() != Role.SECONDARY
                && (ahead || record.sync() == Sync.SOLO || record.sync() == Sync.SYNCING);
    }

    /** The session that the replica's data is from, or {@link ExportName#UNKNOWN_BASE}; "" if the replica is empty. */
    private static String base(CopyFacts facts, Evidence unchanged) {
        MirrorRecord record = facts.record();
        String session = "";
        if (record.role() == Role.SECONDARY && facts.isCertain() && unchanged == Evidence.YES) {
            session = switch (record.sync()) {
                case LOST, REPLICATING -> record.session().isEmpty() ? record.base() : record.session();
                case INCONSISTENT -> record.base();
                default -> "";
            };
        }
        return session.isEmpty() && record.sync() != Sync.NEW ? UNKNOWN_BASE : session;
    }

    /** Marks the replica as inconsistent before the resync starts. */
    public static Decision<Command> begin(CopyFacts facts, Claim claim, Target target) {
        MirrorRecord record = facts.record();
        boolean offered = record.claim().equals(claim) && record.target().equals(Optional.of(target));
        if (record.role() != Role.SECONDARY || !offered || !facts.connected()) {
            return facts.refuse(describe(facts) + (facts.connected() ? "" : ", without a connection from its primary")
                    + "; a copy under claim " + claim.tag() + " is refused");
        }
        boolean behind = record.sync() == Sync.LOST || record.sync() == Sync.INCONSISTENT;
        Decision<Command> decision = facts.store(record.linked(
                        ExportName.session(target), ExportName.base(target).orElse(""), Optional.empty())
                .was(Role.SECONDARY, Sync.INCONSISTENT, behind ? record.since() : facts.now(), facts.boot()));
        return ExportName.coversEverything(target) ? decision.run(FORGET_OUTSIDE_CHANGES) : decision;
    }

    /** Marks the replica as up to date, when the primary reports that the resync on this link is complete. */
    public static Decision<Command> confirm(CopyFacts facts, Claim claim, String link) {
        MirrorRecord record = facts.record();
        boolean same = record.claim().equals(claim) && record.session().equals(link);
        if (record.role() != Role.SECONDARY || !same) {
            return facts.refuse(describe(facts) + ", link " + record.session() + "; the \"synced\" message for claim "
                    + claim.tag() + ", link " + link + " is refused");
        }
        if (record.sync() != Sync.INCONSISTENT) {
            return facts.keep();
        }
        return facts.connected()
                ? facts.store(facts.in(Sync.REPLICATING, facts.now()))
                : facts.refuse(
                        facts.volume() + " has lost the connection to its primary, so the replica may be incomplete");
    }

    private static String describe(CopyFacts facts) {
        return facts.volume() + " is " + facts.record().role() + " under claim "
                + facts.record().claim().tag();
    }

    /** See {@link sfo.ops.volume.ReplicaRole#closeTarget}. */
    public static Decision<Command> close(CopyFacts facts, boolean inOrder, Evidence unchanged) {
        MirrorRecord record = facts.record();
        if (record.role() != Role.SECONDARY) {
            return record.role() == Role.IDLE ? facts.keep().run(CLOSE_EXPORT) : facts.keep();
        }
        boolean whole = record.sync() == Sync.REPLICATING || record.sync() == Sync.LOST;
        MirrorRecord next = whole && inOrder
                ? record.was(Role.IDLE, Sync.CLEAN, facts.now(), facts.boot())
                : facts.in(whole ? Sync.LOST : record.sync(), facts.now())
                        .linked("", base(facts, unchanged), Optional.empty());
        return facts.store(next).preparedBy(CLOSE_EXPORT);
    }

    /** See {@link sfo.ops.volume.ReplicaRole#distrustReplica}. */
    public static Decision<Command> distrust(CopyFacts facts, boolean ahead) {
        MirrorRecord record = facts.record();
        if (facts.isRunningPrimary() || record.sync() == Sync.INCONSISTENT || isLinked(facts)) {
            return facts.refuse(describe(facts) + " and in use, so it cannot be marked as restored");
        }
        MirrorRecord next = record.role() == Role.PRIMARY ? facts.ended() : record;
        if (ahead && next.sync() != Sync.SOLO) {
            next = next.was(Role.IDLE, Sync.SOLO, next.since(), next.boot());
        } else if (next.sync() != Sync.SOLO && next.sync() != Sync.NEW && !hasDivergedWrites(next)) {
            next = next.was(next.role(), Sync.OUTDATED, next.since(), next.boot());
        }
        Optional<Target> offer =
                next.role() == Role.SECONDARY ? next.target().filter(ExportName::coversEverything) : Optional.empty();
        Decision<Command> decision = facts.store(next.linked("", next.sync() == Sync.NEW ? "" : UNKNOWN_BASE, offer)
                .after(Optional.empty()));
        return offer.isPresent() ? decision : decision.preparedBy(CLOSE_EXPORT);
    }

    /**
     * Follows {@link #begin}. A SOLO volume needs no older copy, because its diverged writes are already in a split-brain copy.
     *
     * @param readErrors whether the disk has any. Saving an unreadable block would fail the write that repairs it
     */
    public static Decision<Command> keepOlderCopy(CopyFacts facts, Sync before, boolean readErrors) {
        boolean consistent = !List.of(Sync.NEW, Sync.INCONSISTENT, Sync.SOLO).contains(before);
        return facts.keep().run(readErrors ? DROP_OLDER_COPY : consistent ? KEEP_OLDER_COPY : RESUME_OLDER_COPY);
    }

    public static Decision<Command> dropOlderCopy(CopyFacts facts) {
        return facts.keep().run(DROP_OLDER_COPY);
    }

    /** Precedes {@link #restoreOlderCopy}, because a daemon that hangs on it is killed and loses the older copy. */
    public static Decision<Command> closeExport(CopyFacts facts) {
        return facts.keep().run(CLOSE_EXPORT);
    }

    /**
     * Returns to the state from before an interrupted resync. That undoes the primary's writes, so the session is forgotten
     * first, and a returning primary compares the disks.
     */
    public static Decision<Command> restoreOlderCopy(CopyFacts facts, boolean exists) {
        MirrorRecord unlinked = facts.record().linked("", UNKNOWN_BASE, Optional.empty());
        MirrorRecord restored = unlinked.was(unlinked.role(), Sync.OUTDATED, unlinked.since(), unlinked.boot());
        return exists
                ? facts.store(unlinked).run(RESTORE_OLDER_COPY).store(restored).run(DROP_OLDER_COPY)
                : facts.keep();
    }
}
