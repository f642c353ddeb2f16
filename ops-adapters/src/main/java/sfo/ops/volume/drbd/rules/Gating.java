package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.protocol.model.MirrorState.Role;

/**
 * Pauses a primary's next resync before DRBD can start it, so that the agent can first check what it will overwrite. The
 * marker tells this pause from an operator's.
 *
 * @param requested whether the agent is about to cause a resync, or has yet to check what a verification has marked
 */
public record Gating(boolean requested) implements Rule {
    /** Lets the resync begin. */
    public static final Rule OPEN = facts -> open(facts.keep());

    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        return after(facts.keep(), facts);
    }

    Decision<Action> after(Decision<Action> decision, DrbdFacts facts) {
        if (facts.status().isEmpty() || !facts.isManaged()) {
            return decision;
        }
        DrbdStatus now = facts.status().get();
        boolean closed = facts.has(Marker.UNSCREENED);
        if (now.isPrimary() && now.isConsistent() && (requested || mayResyncUnasked(now))) {
            // A reboot clears the kernel's flag, but not the marker.
            return decision.set(Marker.UNSCREENED).runIf(requested || !closed, Command.PAUSE_SYNC);
        }
        boolean source = facts.record().role() == Role.PRIMARY && now.isConsistent();
        return closed && (now.isEqual() || !source) ? open(decision) : decision;
    }

    /** A frozen primary is left alone, because clients wait for it. */
    private static boolean mayResyncUnasked(DrbdStatus now) {
        return now.isVerifying()
                || now.isPeerDetached()
                || (now.connection() == Connection.Connecting && !now.frozen());
    }

    private static Decision<Action> open(Decision<Action> decision) {
        return decision.run(Command.RESUME_SYNC).clear(Marker.UNSCREENED);
    }

    /** Whether a resync waits for the check. */
    public static boolean holds(DrbdStatus now, boolean marked) {
        return marked && now.isPrimary() && now.replication() == DrbdStatus.Replication.PausedSyncS;
    }
}
