package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Makes an unmounted primary secondary.
 *
 * @param keepsRole whether the record stays that of a primary, as after a failed resume
 * @param served whether clients may have written, so that the state before the promotion cannot be restored
 */
public record Demotion(boolean keepsRole, boolean served) implements Rule {
    @Override
    public boolean needsMetadata(DrbdFacts facts) {
        return !keepsRole
                && !restoresPrior(facts)
                && facts.dependsOnMetadata()
                && !facts.is(now -> now.peerHasEveryWrite() || isHeld(facts));
    }

    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        Decision<Action> decision = Observation.noteDisks(facts);
        if (isHeld(facts)) {
            decision = thaw(decision.run(Command.REQUIRE_UNUSED), facts);
        }
        decision = decision.runIf(facts.is(DrbdStatus::isPrimary), Command.DEMOTE);
        if (keepsRole) {
            return decision;
        }
        MirrorRecord next = demoted(decision.applyTo(facts));
        // A disk that has failed before any client was served has gained no writes of its own.
        return restoresPrior(facts) && next.sync() != Sync.SOLO
                ? decision.store(next).clear(Marker.FAILED_ALONE)
                : decision.store(next);
    }

    private static boolean isHeld(DrbdFacts facts) {
        return facts.isManaged() && facts.is(now -> now.isPrimary() && (now.frozen() || now.stalled()));
    }

    private boolean restoresPrior(DrbdFacts facts) {
        return facts.record().prior().isPresent() && !served;
    }

    private MirrorRecord demoted(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        MirrorRecord next = record.linked("", "", Optional.empty()).after(Optional.empty());
        Stamp stamp = facts.stamp();
        if (facts.is(DrbdStatus::isEqual)
                || (facts.is(DrbdStatus::peerHasEveryWrite)
                        && facts.has(Marker.DETACHED)
                        && !facts.has(Marker.FAILED_ALONE))) {
            return next.was(Role.IDLE, Sync.CLEAN, stamp.now(), stamp.boot());
        }
        if (restoresPrior(facts)) {
            return next.again(record.prior().orElseThrow());
        }
        return switch (facts.acknowledgedAlone()) {
            case YES -> next.was(Role.IDLE, Sync.SOLO, record.since(), stamp.boot());
            case NO -> next.was(Role.IDLE, Sync.LOST, stamp.lastAlive(), record.boot());
            // Keep the record of a stopped primary, whose state is read from the disk if that returns. Recording LOST
            // could discard writes, and recording SOLO would report a split brain after every loss of a disk.
            case UNKNOWN -> next;
        };
    }

    /** Ends the freeze or stall of a primary that no client can reach any more, so that its volume can be released. */
    static Decision<Action> thaw(Decision<Action> earlier, DrbdFacts facts) {
        // DRBD counts the thaw as a write, but no client learns of it.
        boolean unknownToClients =
                facts.is(DrbdStatus::frozen) && facts.record().sync() == Sync.REPLICATING;
        return (unknownToClients ? earlier.set(Marker.DISCARDABLE) : earlier).run(Command.HANG_UP, Command.RESUME_IO);
    }
}
