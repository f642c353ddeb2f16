package sfo.ops.volume.qemu.rules;

import static sfo.ops.volume.qemu.rules.Command.Kind.ADD_BITMAP;
import static sfo.ops.volume.qemu.rules.Command.Kind.ASK_REPLICA;
import static sfo.ops.volume.qemu.rules.Command.Kind.CANCEL_JOBS;
import static sfo.ops.volume.qemu.rules.Command.Kind.CONNECT;
import static sfo.ops.volume.qemu.rules.Command.Kind.COPY_BITMAP;
import static sfo.ops.volume.qemu.rules.Command.Kind.COUNT_FAILURE;
import static sfo.ops.volume.qemu.rules.Command.Kind.DROP_BITMAP;
import static sfo.ops.volume.qemu.rules.Command.Kind.END_LINK;
import static sfo.ops.volume.qemu.rules.Command.Kind.FORGET_OUTSIDE_CHANGES;
import static sfo.ops.volume.qemu.rules.Command.Kind.START_COMPARISON;
import static sfo.ops.volume.qemu.rules.Command.Kind.START_DELTA;
import static sfo.ops.volume.qemu.rules.Command.Kind.START_FULL_COPY;
import static sfo.ops.volume.qemu.rules.Command.Kind.START_MIRROR;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_RESYNC;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** How a primary brings its replica up to date. */
public final class ResyncRules {
    private ResyncRules() {}

    public enum Method {
        /** The copies are identical. */
        NONE,
        /** The daemon has tracked every write since the session that the replica's data is from. */
        DELTA,
        COMPARISON,
        /** A full copy, after a comparison that only serves to check what it will overwrite. */
        CHECKED_COPY,
        /** The replica has no data. */
        FULL_COPY
    }

    /** @param equal whether both copies are known to be identical */
    public record Request(Volume volume, Claim claim, Target target, boolean equal) {}

    public static Method method(Request request, Bitmaps bitmaps) {
        if (request.equal()) {
            return Method.NONE;
        }
        return ExportName.base(request.target())
                .map(base -> base.equals(ExportName.REWRITE)
                        ? Method.CHECKED_COPY
                        : bitmaps.has(Bitmaps.since(base)) ? Method.DELTA : Method.COMPARISON)
                .orElse(Method.FULL_COPY);
    }

    /** Whether the resync that this record has begun ends with a full copy, whatever its comparison finds. */
    public static boolean copiesEverything(MirrorRecord begun) {
        return begun.base().equals(ExportName.REWRITE);
    }

    /** Whether the request repeats the one that began the current link. It needs no action if a job is running. */
    public static boolean isRepeated(CopyFacts facts, Request request) {
        return facts.isRunningPrimary()
                && facts.record().target().equals(Optional.of(request.target()))
                && facts.record().sync() != Sync.SOLO;
    }

    /** Refuses a target to which the primary cannot connect. */
    public static Decision<Command> admit(CopyFacts facts, Request request) {
        MirrorRecord record = facts.record();
        if (!facts.isRunningPrimary()) {
            return facts.refuse(
                    facts.volume() + " is not primary on this appliance, so it cannot be mirrored from here");
        }
        if (record.sync() == Sync.BLOCKED) {
            return facts.refuse(PrimaryRules.waiting(facts)
                    + "; the volume cannot be mirrored to another replica until they are delivered (policy BLOCK)");
        }
        if (record.target().equals(Optional.of(request.target()))
                && request.volume().onLinkLoss() == Volume.LinkLoss.BLOCK) {
            return facts.refuse(facts.volume() + " has been standalone since " + record.since() + ", and "
                    + request.target().host() + " still offers the previous export; close that target, then reopen it");
        }
        return facts.keep();
    }

    /** Starts a new link. Nothing is copied before the replica has recorded that it is inconsistent. */
    public static Decision<Command> begin(CopyFacts facts, Request request, Bitmaps bitmaps) {
        MirrorRecord record = facts.record();
        String session = ExportName.session(request.target());
        String base = ExportName.base(request.target()).orElse("");
        MirrorRecord next =
                record.of(request.volume()).under(request.claim()).linked(session, base, Optional.of(request.target()));
        if (record.sync() != Sync.SYNCING) {
            Instant since = record.sync() == Sync.SOLO ? record.since() : facts.lastAlive();
            next = next.was(Role.PRIMARY, Sync.SYNCING, since, facts.boot());
        }
        Method method = method(request, bitmaps);
        Decision<Command> connected = facts.store(next).preparedBy(List.of(STOP_RESYNC, CANCEL_JOBS, CONNECT));
        // A delta keeps the base's bitmap until it is complete, so that it can be repeated.
        Decision<Command> tracking = (method == Method.NONE ? connected : connected.preparedBy(ASK_REPLICA))
                .preparedBy(bitmaps.dropAllExcept(method == Method.DELTA ? Bitmaps.since(base) : ""))
                .preparedBy(ADD_BITMAP.of(Bitmaps.since(session)));
        return switch (method) {
            case NONE -> tracking.run(START_MIRROR);
            case DELTA ->
                tracking.preparedBy(COPY_BITMAP.of(Bitmaps.since(base))).run(START_DELTA);
            case COMPARISON, CHECKED_COPY ->
                tracking.preparedBy(ADD_BITMAP.of(Bitmaps.DIFFERENT)).run(FORGET_OUTSIDE_CHANGES, START_COMPARISON);
            case FULL_COPY -> tracking.run(FORGET_OUTSIDE_CHANGES, START_FULL_COPY);
        };
    }

    /**
     * Ends a delta or a comparison.
     *
     * @param complete whether the mirror job was ready with no block left to copy. If not, everything is copied
     */
    public static Decision<Command> finish(CopyFacts facts, boolean complete, Bitmaps bitmaps) {
        List<Command> dropOlder =
                bitmaps.dropAllExcept(Bitmaps.since(facts.record().session()));
        return complete
                ? facts.store(facts.in(Sync.REPLICATING, facts.now())).preparedBy(dropOlder)
                : facts.keep().preparedBy(CANCEL_JOBS).preparedBy(dropOlder).run(START_FULL_COPY);
    }

    /**
     * Gives up a delta or a comparison. The bitmap of the replica's base stays, so the next attempt sends only the
     * changes since that session.
     */
    public static Decision<Command> fail(CopyFacts facts) {
        return facts.store(facts.in(Sync.SOLO, facts.record().since()))
                .run(COUNT_FAILURE, END_LINK)
                .run(DROP_BITMAP.of(Bitmaps.since(facts.record().session())));
    }

    /** Without a link, a resync could wait for days. */
    public static Decision<Command> stop(CopyFacts facts) {
        return facts.keep().run(STOP_RESYNC);
    }
}
