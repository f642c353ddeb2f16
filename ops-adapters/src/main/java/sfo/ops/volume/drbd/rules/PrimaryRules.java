package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;

/** The smaller requests to a primary. */
public final class PrimaryRules {
    public static final Rule SERVED =
            facts -> facts.keep().store(facts.record().served()).run(Command.END_KEEPING);

    public static final Rule VERIFY = facts -> facts.keep().runIf(!facts.is(DrbdStatus::isVerifying), Command.VERIFY);

    /** Forces a full resync. That of a managed resource waits at the gate. */
    public static final Rule DISTRUST = facts -> {
        Decision<Action> gated = new Gating(true).decide(facts);
        return (facts.isManaged() ? gated.set(Marker.DISTRUSTED) : gated).run(Command.INVALIDATE_REPLICA);
    };

    /** Disables the write hold, so that {@link #END_LINK} does not freeze the primary. */
    public static final Rule PREPARE_TO_END = facts -> facts.keep().runIf(facts.isManaged(), Command.DISABLE_HOLD);

    public static final Rule END_LINK = facts -> facts.keep()
            .store(facts.entering(facts.record().role(), Sync.SOLO).linked("", "", Optional.empty()))
            .run(Command.DISCONNECT);

    private PrimaryRules() {}

    public static Rule restoreClaim(Claim claim) {
        return facts -> facts.keep().store(facts.record().under(claim));
    }

    public static boolean isWorking(DrbdFacts facts, String link) {
        return facts.record().session().equals(link)
                && facts.is(now -> now.isPrimary() && now.isConsistent() && now.isConnected());
    }

    /** @param holds whether the write hold is enabled, so that the writes wait for the replica vote */
    public static Rule disconnect(boolean holds) {
        return facts -> facts.is(now -> now.isPrimary() && !now.isConsistent())
                ? facts.refuse("volume " + facts.volume().name()
                        + " is served from its replica, because the local disk has failed")
                : facts.keep().runIf(facts.is(DrbdStatus::isPrimary), holds ? Command.HANG_UP : Command.DISCONNECT);
    }

    /** Removes the link from the record, unless writes are still held. */
    public static Rule forgetLink(boolean holds) {
        return facts -> holds && facts.is(DrbdStatus::frozen)
                ? facts.keep()
                : facts.keep().store(facts.record().linked("", "", Optional.empty()));
    }

    /**
     * Demotes an unmounted resource, so that DRBD does not take the shutdown for a crash and copy its activity log's extents
     * again. The record keeps its role. A complete replica stays connected, because the standby trusts it only if the link
     * ends together with this appliance (ADR 0006). Otherwise the resource is stopped, which stores its bitmap.
     */
    public static Decision<Action> shutDown(DrbdFacts facts) {
        return new Demotion(true, true).decide(facts).runIf(!facts.is(DrbdStatus::peerHasEveryWrite), Command.STOP);
    }

    /** @param hung whether the disk has outlasted its driver's time for completing or failing a request */
    public static Rule cutOff(boolean hung) {
        return facts -> {
            if (hung && facts.is(now -> now.isPrimary() && now.isEqual())) {
                return facts.keep().set(Marker.DETACHED).run(Command.DETACH);
            }
            return facts.is(now -> now.isPrimary() && (now.stalled() || (!now.isConsistent() && !now.isConnected())))
                    ? Demotion.thaw(facts.keep(), facts)
                    : facts.keep();
        };
    }

    /**
     * Lets the held writes of this link complete (ADR 0011). The agents connect the resource again, under a new link.
     *
     * @param discardable whether no client can learn of these writes
     */
    public static Rule releaseWrites(String link, boolean discardable) {
        return facts -> {
            Decision<Action> decision = facts.keep();
            MirrorRecord record = facts.record();
            if (!facts.is(DrbdStatus::frozen) || !record.session().equals(link)) {
                return decision;
            }
            if (discardable && record.sync() == Sync.REPLICATING) {
                decision = decision.set(Marker.DISCARDABLE);
            } else if (!facts.has(Marker.DISCARDABLE)) {
                record = facts.entering(record.role(), Sync.SOLO);
            }
            return decision.store(record)
                    .run(Command.HANG_UP, Command.RESUME_IO)
                    .store(record.linked("", "", Optional.empty()))
                    .run(Command.DISABLE_HOLD);
        };
    }
}
