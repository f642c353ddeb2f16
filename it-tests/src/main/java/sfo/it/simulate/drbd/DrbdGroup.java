package sfo.it.simulate.drbd;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.volume.drbd.rules.Demotion;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Linking;
import sfo.ops.volume.drbd.rules.Opening;
import sfo.ops.volume.drbd.rules.Opening.Distrust;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.drbd.rules.Promotion;
import sfo.ops.volume.drbd.rules.Upkeep;
import sfo.ops.volume.repair.RepairRules;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/**
 * Two members that mirror one volume, with a client and an administrator. Who may serve is given, and the vote always
 * succeeds. The engine's rules decide what happens to the data.
 */
final class DrbdGroup {
    static final String DISCARDED = "an acknowledged write was discarded";
    static final String OLDER_DATA = "clients are served older data";
    static final String MIXED = "the copies differ although the group is healthy";
    static final String UNASKED = "a diverged copy was overwritten without consent";
    static final String ROTTEN = "a rotten block replaced the good one";
    static final String STUCK = "the group does not recover: ";

    private static final Set<Sync> INTACT = Set.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN);
    private static final Set<Sync> PROMOTABLE =
            Set.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN, Sync.OUTDATED, Sync.SOLO);

    final Kernels kernels = new Kernels();
    final Member a;
    final Member b;
    private final boolean holdsWrites;

    private Member owner;
    private Claim claim = new Claim(1, "a", "0123");
    private boolean serving;
    /** The acknowledged writes without which an operator has chosen to serve. They must still be kept. */
    private long forfeited;

    private boolean bothRotted;

    DrbdGroup(Engine engine, boolean holdsWrites) {
        this.holdsWrites = holdsWrites;
        a = new Member("a", kernels, kernels.a, engine, holdsWrites);
        b = new Member("b", kernels, kernels.b, engine, holdsWrites);
        owner = a;
        b.apply(new Opening(claim));
        runAgents();
        write();
    }

    private Member standby() {
        return owner == a ? b : a;
    }

    void write() {
        if (serving) {
            owner.resource.write();
        }
    }

    /** Does nothing during a resync that has begun to copy, because no check can precede rot. */
    void rot(Member member) {
        Resource resource = member.resource;
        if (!resource.isConnected() || resource.replication == Replication.Established || resource.isSyncPaused()) {
            bothRotted |= resource.peer().platter.rotten;
            resource.platter.rotten = true;
        }
    }

    void cutPower(Member member) {
        member.cutPower();
        serving &= member != owner;
    }

    // --- The agents

    /** Lets both agents react once to the current state. */
    void runAgents() {
        Member standby = standby();
        if (standby.responds()) {
            if (standby.record.role() == Role.PRIMARY) {
                standby.apply(new Demotion(false, true));
            }
            standby.observe();
        }
        if (owner.responds()) {
            if (!serving && owner.observe().sync() != Sync.FAILED) {
                serve(false);
            }
            mirror(false);
        }
    }

    /** @param consent whether the operator lets a diverged replica be overwritten */
    private void mirror(boolean consent) {
        DrbdStates.State primary = owner.observe();
        Member standby = standby();
        if (primary.role() != Role.PRIMARY) {
            return;
        }
        owner.apply(new Upkeep(false, Optional.empty(), holdsWrites, false, false));
        if (standby.responds()
                && owner.facts().is(now -> Gating.holds(now, owner.markers.contains(Marker.UNSCREENED)))) {
            if (!owner.resource
                    .platter
                    .marks()
                    .unexplained(standby.resource.platter.marks())
                    .isEmpty()) {
                repair();
            }
            owner.apply(Gating.OPEN);
        }
        if (primary.sync() == Sync.BLOCKED) {
            owner.apply(PrimaryRules.releaseWrites(owner.record.session(), false));
        } else if (primary.sync() == Sync.SOLO && standby.responds()) {
            int copies = standby.copies;
            if ((consent || standby.observe().sync() != Sync.SOLO) && standby.apply(new Opening(claim))) {
                var target = new Target("tank", standby.name, 10809, "g1/tank/" + standby.record.session());
                owner.apply(new Linking(claim, target, false, false));
            }
            if (!consent && standby.copies > copies) {
                throw new AssertionError(UNASKED);
            }
        } else if (primary.sync() == Sync.REPLICATING
                && standby.responds()
                && standby.observe().sync() != Sync.REPLICATING) {
            standby.apply(Linking.confirm(claim, owner.record.session()));
        }
    }

    /** The write goes through the mirror, so it repairs both disks. */
    private void repair() {
        Platter here = owner.resource.platter;
        Platter there = standby().resource.platter;
        RepairRules.Action action = RepairRules.decide(!here.rotten, Evidence.of(!there.rotten));
        if (action == RepairRules.Action.TAKE_REPLICA || action == RepairRules.Action.REWRITE) {
            here.rotten = false;
            there.rotten = false;
        }
    }

    private void serve(boolean lossAccepted) {
        boolean wasPrimary = owner.record.role() == Role.PRIMARY;
        serving = owner.apply(new Promotion(claim, lossAccepted));
        if (!serving && owner.record.role() == Role.PRIMARY) {
            owner.apply(new Demotion(wasPrimary, false));
        }
        owner.observe();
    }

    /** Takes the address down, so that no client learns of a held write, and demotes the volume. */
    private void release() {
        serving = false;
        owner.resource.held = 0;
        if (owner.record.role() == Role.PRIMARY) {
            owner.apply(new Demotion(false, true));
        }
    }

    private void handOver(boolean lossAccepted) {
        owner = standby();
        claim = new Claim(claim.generation() + 1, owner.name, "0123");
        serve(lossAccepted);
    }

    /** Lets the agents' timers expire. */
    void waitAMinute() {
        for (Member member : List.of(a, b)) {
            if (member.responds()) {
                member.hasWaited = true;
                member.observe();
                member.apply(new DiskRetry());
            }
        }
        if (standby().responds() && !standby().resource.isAttached()) {
            runAgents();
        }
        a.hasWaited = false;
        b.hasWaited = false;
    }

    // --- The administrator

    /** {@code sfo move}, which needs the owner's word that the replica is complete. Returns whether it was accepted. */
    boolean move() {
        if (!a.responds() || !b.responds()) {
            return false;
        }
        Sync own = owner.observe().sync();
        boolean vouches = own == Sync.REPLICATING
                || own == Sync.CLEAN
                || (own == Sync.FAILED && DrbdStates.isPeerComplete(owner.facts()));
        if (!vouches || !INTACT.contains(standby().observe().sync())) {
            return false;
        }
        release();
        if (owner.resource.isAttached() && owner.resource.isConnected()) {
            owner.apply(new Opening(claim));
        }
        handOver(false);
        return true;
    }

    /** Cuts the owner's power, and runs {@code sfo failover --accept-loss} if the standby allows it. */
    void failOver() {
        cutPower(owner);
        promoteStandby();
    }

    /** Like {@link #failOver}, but the owner only loses its lease, and steps down. */
    void failOverFromRunningOwner() {
        release();
        promoteStandby();
    }

    private void promoteStandby() {
        if (standby().responds() && PROMOTABLE.contains(standby().observe().sync())) {
            forfeited |= kernels.acknowledged & ~standby().resource.platter.data;
            handOver(true);
        }
    }

    /** Promotes the standby in a failover that fails before it serves, and returns the claim. */
    void rollBackFailover(Runnable failure) {
        Member standby = standby();
        if (!standby.responds()
                || standby.resource.isConnected()
                || standby.record.role() == Role.PRIMARY
                || !PROMOTABLE.contains(standby.observe().sync())) {
            return;
        }
        standby.apply(new Promotion(new Claim(claim.generation() + 1, standby.name, "0123"), false));
        failure.run();
        standby.observe();
        if (standby.record.role() == Role.PRIMARY) {
            standby.apply(new Demotion(false, false));
        }
    }

    /** Serves the owner's restored disk on purpose, after the agents have found that the replica is ahead of it. */
    void acceptOlderData() {
        forfeited |= kernels.acknowledged & ~owner.resource.platter.data;
        standby().apply(new Distrust(true));
    }

    /** Does what the status advises. Nothing here may lose a write, so it forfeits none. */
    private void followAdvice() {
        if (serving && owner.resource.isAttached()) {
            mirror(true);
        } else if (!move()) {
            release();
            serve(false);
            if (!serving && !move() && standby().observe().sync() == Sync.OUTDATED) {
                Member former = owner;
                cutPower(former);
                handOver(true);
                former.powered = true;
            }
        }
    }

    // --- The properties

    /** No acknowledged write is discarded, and clients see all that the operator has not given up. */
    void checkWrites() {
        long stored = a.resource.platter.data | b.resource.platter.data | a.kept | b.kept;
        if ((kernels.acknowledged & ~stored) != 0) {
            throw new AssertionError(DISCARDED);
        }
        if (a.resource.platter.rotten && b.resource.platter.rotten && !bothRotted) {
            throw new AssertionError(ROTTEN);
        }
        if (serving
                && (kernels.acknowledged
                                & ~forfeited
                                & ~owner.resource.readable().orElse(-1L))
                        != 0) {
            throw new AssertionError(OLDER_DATA);
        }
    }

    /** A group whose faults are repaired gets two equal copies by following its own advice. */
    void checkRecovery() {
        for (int round = 0; round < 6 && !isHealthy(); round++) {
            waitAMinute();
            runAgents();
            checkWrites();
            followAdvice();
            kernels.settle();
            runAgents();
            checkWrites();
        }
        if (!isHealthy()) {
            throw new AssertionError(STUCK + a.observe() + ", " + b.observe());
        }
        if (a.resource.platter.data != b.resource.platter.data) {
            throw new AssertionError(MIXED);
        }
    }

    boolean isHealthy() {
        return serving
                && !owner.resource.stalled
                && owner.facts().is(DrbdStatus::isEqual)
                && owner.observe().sync() == Sync.REPLICATING
                && standby().observe().sync() == Sync.REPLICATING;
    }
}
