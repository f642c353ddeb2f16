package sfo.it.simulate.qemu;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import sfo.it.simulate.qemu.Violation.Property;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/**
 * What the agents and the administrator ask of the two engines. The main simulation checks the rules that choose the
 * owner, so here both agents always know the current claim, and which copy was restored. An administrator accepts every
 * loss that is reported.
 */
final class Agents {
    final Pair pair;

    private Machine owner;
    private Claim claim = new Claim(1, "a", "first");
    /** Whether the voters have recorded the replica as outdated. */
    private boolean outdated = true;

    private boolean moving;
    /** The export that the former owner has opened for a handover. */
    private @Nullable Target handover;
    /** The export that the standby has offered for a resync. */
    private @Nullable Target offer;

    private final Set<Machine> restored = new HashSet<>();
    private final MirrorRecord backupOfA;
    private final MirrorRecord backupOfB;

    /** Starts with a serving and b as its up-to-date standby, and with a backup of each that has no write. */
    Agents(Pair pair) {
        this.pair = pair;
        this.owner = pair.a;
        settle();
        backupOfA = pair.a.record;
        backupOfB = pair.b.record;
        pair.write();
    }

    private interface Work {
        void run() throws Refused;
    }

    /** Returns whether the work succeeded. An agent repeats failed work in a later tick. */
    private static boolean attempt(Work work) {
        try {
            work.run();
            return true;
        } catch (Refused e) {
            return false;
        }
    }

    /** Lets a few seconds pass, in which each agent takes its next step. */
    void tick() {
        pair.elapse();
        attempt(this::standBy);
        attempt(moving ? this::release : this::serve);
    }

    private void standBy() throws Refused {
        Engine engine = owner.peer().engine;
        engine.examine();
        // After a reboot, the record stays as it is until a primary asks for an export.
        if (owner.peer().record.role() == Role.PRIMARY && owner.peer().daemon != null) {
            engine.demote(handover == null && owner.peer().record.prior().isEmpty());
        }
    }

    private void serve() throws Refused {
        Engine engine = owner.engine;

        engine.examine();
        if (!owner.mounted) {
            start();
        }
        if (engine.writesHeld) {
            outdated = true;
            engine.releaseWrites();
        }
        engine.continueResync();
        boolean mirrored = engine.seenMirroring;
        engine.seenMirroring = engine.facts().mirrors();
        switch (owner.record.sync()) {
            case SOLO -> {
                outdated = true;
                pair.ledger.onAnnounced();
                if (mirrored) {
                    attempt(this::announceStandalone);
                }
                handshake();
            }
            case REPLICATING -> {
                owner.peer().engine.targetSynced(claim, owner.record.session());
                outdated &= !(owner.voteHolds && isReplicating());
            }
            case BLOCKED -> open();
            default -> {}
        }
    }

    private void start() throws Refused {
        if (owner.diskFails) {
            throw new Refused("the disk fails");
        }
        outdated = true;
        if (RoleRules.awaitsVote(owner.engine.facts())) {
            owner.engine.releaseWrites();
        }
        Target equal = handover;
        if (equal == null) {
            owner.engine.promote(claim);
        } else {
            takeHandover(equal);
        }
        owner.record = owner.record.served();
        owner.mounted = true;
    }

    /** If the copies cannot be linked at once, the former owner takes the group back. */
    private void takeHandover(Target equal) throws Refused {
        boolean linked = !restored.contains(owner)
                && attempt(() -> {
                    owner.engine.promote(claim);
                    owner.engine.connect(claim, equal, true);
                })
                && owner.record.sync() == Sync.REPLICATING;
        if (linked) {
            Property.COPIES_ARE_EQUAL.require(pair.haveSameWrites(), pair);
            handover = null;
            return;
        }
        owner.engine.demote(false);
        passClaim();
        throw new Refused("the handover failed");
    }

    private void announceStandalone() throws Refused {
        Engine standby = owner.peer().engine;
        if (standby.state().session().equals(owner.record.session())) {
            standby.closeTarget();
        }
    }

    private void handshake() throws Refused {
        Target target = offer;
        offer = null;
        if (target == null) {
            offer = open();
        } else if (attempt(() -> owner.engine.connect(claim, target, false))) {
            restored.clear();
        } else if (pair.setup == Setup.BLOCK && owner.engine.runs()) {
            announceStandalone();
        }
    }

    private Target open() throws Refused {
        Machine standby = owner.peer();
        if (!restored.isEmpty() && standby.engine.state().sync() != Sync.INCONSISTENT) {
            standby.engine.distrustReplica(pair.ledger.isAhead(standby));
        }
        Property.DIVERGENCE_IS_REPORTED.require(
                standby.engine.state().sync() == Sync.SOLO
                        || !pair.ledger.isAhead(standby)
                        || pair.setup == Setup.ASYNCHRONOUS,
                pair);
        return standby.engine.openTarget(claim, false);
    }

    /** Starts a planned move, if the pre-flight checks pass. */
    void move() {
        moving = isReadyToChange();
    }

    private boolean isReadyToChange() {
        return owner.mounted
                && attempt(owner.engine::examine)
                && attempt(owner.peer().engine::examine)
                && isReplicating();
    }

    /** Demotes the owner, and hands the group over if the mirror stopped cleanly. A failed demotion is repeated. */
    private void release() throws Refused {
        Machine giver = owner;
        giver.engine.demote(true);
        if (giver.record.sync() != Sync.CLEAN) {
            moving = false;
            return;
        }
        moving = false;
        passClaim();
        if (!attempt(() -> handover = giver.engine.openTarget(claim, true))) {
            passClaim();
        }
    }

    /** Grows the volume, if the pre-flight checks pass and the file system can be frozen. The next tick serves it again. */
    void grow() {
        boolean frozen = owner.daemon != null && !owner.daemon.isWriteWaiting();
        if (frozen && isReadyToChange()) {
            owner.mounted = false;
            if (attempt(owner.engine::grow)) {
                Property.COPIES_ARE_EQUAL.require(pair.haveSameWrites(), pair);
            }
        }
    }

    /** Stops the group, as an expired lease does. It is resumed under the same claim. */
    void stopGroup() {
        attempt(() -> owner.engine.demote(true));
    }

    /** Ends the link, as {@code sfo volume disable} and {@code sfo volume enable} do. */
    void endLink() {
        attempt(() -> {
            owner.engine.examine();
            outdated = true;
            owner.engine.releaseWrites();
            owner.engine.stopWaiting();
            owner.engine.disconnect();
            announceStandalone();
        });
    }

    /** Fences the owner and promotes the standby, with {@code --accept-loss} unless its copy is proved to be current. */
    void failOver() {
        Machine standby = owner.peer();
        owner.cutPower();
        pair.moment();
        attempt(() -> {
            MirrorRecord state = standby.engine.state();
            if (state.sync() == Sync.INCONSISTENT) {
                throw new Refused("an inconsistent replica cannot be promoted");
            }
            boolean whole = state.sync() == Sync.LOST || state.sync() == Sync.CLEAN || state.sync() == Sync.REPLICATING;
            boolean proved = switch (pair.setup) {
                case VOTE -> !outdated;
                case TIMING, BLOCK ->
                    state.boot().equals(standby.boot) && !state.since().isBefore(owner.downAt);
                case ASYNCHRONOUS -> false;
            };
            pair.ledger.onTakeover(standby, !whole || !proved || restored.contains(standby));
            passClaim();
        });
    }

    private void passClaim() {
        owner = owner.peer();
        claim = new Claim(claim.generation() + 1, owner.name, "next");
        moving = false;
        handover = null;
        offer = null;
    }

    /** Restores a machine from its backup. An owner then serves its old copy, because the administrator insists. */
    void restore(Machine machine) {
        machine.cutPower();
        machine.record = machine.name.equals("a") ? backupOfA : backupOfB;
        machine.lastAlive = machine.record.since();
        machine.disk = 0;
        machine.unchanged = Evidence.YES;
        machine.shutDownEqual = false;
        machine.switchOn();
        restored.add(machine);
        moving = false;
        offer = null;
        pair.ledger.onRestored(machine);
        if (handover != null) {
            passClaim();
        }
        pair.ledger.onTakeover(owner, restored.contains(owner));
    }

    private boolean isReplicating() {
        MirrorRecord primary = owner.record;
        MirrorRecord replica = owner.peer().record;
        return primary.sync() == Sync.REPLICATING
                && replica.sync() == Sync.REPLICATING
                && primary.session().equals(replica.session())
                && restored.isEmpty();
    }

    /** The property of a pair without faults: it gets back to two equal copies. */
    void settle() {
        for (int i = 0; i < 20; i++) {
            tick();
            pair.ledger.check();
            if (owner.mounted && !moving && isReplicating()) {
                Property.COPIES_ARE_EQUAL.require(pair.haveSameWrites(), pair);
                return;
            }
            if (owner.record.sync() == Sync.BLOCKED) {
                // QEMU reconnects only for a request.
                pair.write();
                if (!restored.isEmpty() || owner.peer().record.sync() == Sync.INCONSISTENT) {
                    // The standby cannot continue the session that writes wait for. The runbook says to end the link.
                    endLink();
                }
            }
        }
        Property.PAIR_RECOVERS.require(false, pair);
    }
}
