package sfo.agent.rules.member.replication;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.group.VoterRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Maintains the replica record that each voter stores (ADR 0011). A record either names the standby whose replicas are
 * up to date, or states that the replicas are outdated. Heartbeats carry each record and its acknowledgement.
 *
 * <ol>
 *   <li>The claim's owner records its standby as up to date only while every mirror link is synchronous and will hold
 *       writes back if it fails.
 *   <li>The owner releases held writes only after a majority has stored a later record that marks the replicas as
 *       outdated (I4).
 *   <li>A voter accepts a record only under the highest claim that it knows. Once it has voted for a new claim, it
 *       can no longer help the former owner to release writes.
 * </ol>
 */
public final class ReplicaVote {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private VoteMemory memory;

    public ReplicaVote(DecisionContext context, VoteMemory memory, LivenessMachine liveness, LocalReplicas replicas) {
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
        this.replicas = replicas;
    }

    public VoteMemory memory() {
        return memory;
    }

    public VoteState state() {
        if (!record().isOutdated()) {
            return VoteState.CURRENT;
        }
        if (!context.journal().replicasSettled()) {
            return VoteState.OUTDATING;
        }
        return record().enforced() ? VoteState.OUTDATED : VoteState.TIMING;
    }

    public boolean mayWriteAlone() {
        return context.journal().mayWriteAlone();
    }

    /**
     * Whether ending the mirror, for example by a restart, would leave writes blocked because no majority is available
     * to record the replicas as outdated.
     */
    public boolean lacksMajority() {
        return !mayWriteAlone()
                && !(TiebreakerRules.letsActiveDecide(context.journal()) && context.isActive())
                && !GroupRules.isMajority(
                        context.definition(),
                        VoterRules.voting(context.journal(), context.self(), liveness.heartbeats()));
    }

    /** The command that resumes the group here, with an override if that is needed. */
    public String resumeCommand() {
        return "sfo resume " + context.group() + (lacksMajority() ? " --override \"REASON\"" : "");
    }

    public boolean isHolding() {
        return replicas.states().stream().anyMatch(mirror -> mirror.has(Hold.WAITING));
    }

    /**
     * Whether the heartbeat's sender has stored this appliance's replica record.
     */
    public boolean isKnownTo(Beat beat) {
        return record().isNone() || beat.replicas().equals(Optional.of(record()));
    }

    private ReplicaRecord record() {
        return context.journal().replicas();
    }

    private void store(ReplicaRecord record, boolean settled) {
        if (!record.equals(record()) || settled != context.journal().replicasSettled()) {
            context.store((n, at) -> new GroupEvent.ReplicaRecorded(n, record, settled, at));
        }
    }

    // --- Runs on every voter

    /** Call after the heartbeat's claim has been stored. */
    public void onHeartbeat(Beat beat) {
        beat.replicas()
                .filter(heard -> heard.isNewerThan(record()) && context.now().storable())
                .ifPresent(heard -> {
                    if (heard.claim().equals(context.claim())) {
                        store(heard, !heard.enforced() && !context.ownsClaim());
                    } else if (context.ownsClaim() && context.claim().outranks(heard.claim())) {
                        // The record is from an earlier claim. Store it as outdated, because other voters' records may
                        // still name a standby as up to date.
                        store(heard.outdated(), !heard.enforced());
                    }
                });
        settle();
    }

    /**
     * Call before a claim is stored. Marks the replicas as outdated, because the new owner may serve without the
     * recorded standby. The record stays if the new owner is that standby, or only gets its claim back.
     *
     * @param isolated whether this appliance's lease has expired
     * @param leaseWait how long it takes to expire otherwise
     */
    public void onClaim(Claim claim, boolean isolated, Duration leaseWait) {
        boolean stands = claim.isGivenBack() || record().names(claim.appliance());
        boolean sameOwner = claim.appliance().equals(context.claim().appliance());
        store(
                stands ? record() : record().outdated(),
                context.journal().replicasSettled() && (sameOwner || !record().enforced()));
        if (context.ownsClaim() && !sameOwner) {
            long releaseAt = context.deadline(isolated ? Duration.ZERO : Timings.WRITE_HOLD.plus(leaseWait));
            memory = new VoteMemory(memory.releasing(), Optional.of(new VoteMemory.Superseded(releaseAt, isolated)));
        }
    }

    // --- Runs on the owner of the claim

    /** Called at the end of every decision. */
    public void poll() {
        if (!context.exists()) {
            return;
        }
        if (!context.ownsClaim()) {
            abandonHeldWrites();
            return;
        }
        List<MirrorState> primaries = primaries();
        memory = new VoteMemory(
                primaries.stream()
                        .filter(mirror ->
                                mirror.has(Hold.WAITING) || memory.releasing().contains(mirror.link()))
                        .map(MirrorState::link)
                        .collect(Collectors.toUnmodifiableSet()),
                Optional.empty());
        if (isHolding()) {
            outdate();
        } else if (context.isActive() && context.journal().openOperation().isEmpty()) {
            publish(primaries);
        }
        if (mayWriteAlone()) {
            primaries.stream().filter(mirror -> mirror.has(Hold.WAITING)).forEach(mirror -> release(mirror, false));
        }
    }

    /** Issues the record that describes the running mirrors. */
    private void publish(List<MirrorState> primaries) {
        boolean enforced = shouldEnforce();
        if (record().isNone() && !enforced) {
            return;
        }
        if (primaries.size() < context.definition().mirroredVolumes().size() && enforced) {
            // Wait until the mirror states of all volumes have been read.
            return;
        }
        String standby = context.definition().standbyOf(context.self()).orElse("");
        boolean held = enforced
                && primaries.stream().allMatch(this::isProtected)
                && context.operation().request(OperatorRequest.Resume.class).isEmpty();
        if (held && ((isOwn() && record().names(standby)) || confirms(standby, primaries))) {
            issue(standby, true);
        } else if (!held || !record().names(context.self())) {
            // Mark the standby's replicas as outdated. The receiver of a handover skips this while its write hold is
            // enabled, because a giver with outdated replicas could not take the group back.
            issue("", enforced);
        }
    }

    /**
     * Whether to use the replica vote. It starts once every voter has reported support for it, and continues if a voter
     * later falls silent. Automatic failover needs the vote, so a majority is then enough to start it.
     */
    private boolean shouldEnforce() {
        boolean able = VoteRules.against(context.definition()).isEmpty()
                && replicas.replicated().allMatch(this::canHold)
                && context.otherVoters().stream()
                        .flatMap(voter -> liveness.heartbeat(voter).stream())
                        .allMatch(beat -> beat.replicas().isPresent());
        Set<String> heard = liveness.selfAnd(beat -> true);
        boolean starts = context.definition().autoFailover().isPresent()
                ? GroupRules.isMajority(context.definition(), heard)
                : heard.containsAll(context.otherVoters());
        return able && (record().enforced() || starts);
    }

    /** A mirror that could not be inspected reports no hold, which is no reason to end the vote. */
    private boolean canHold(MirrorState mirror) {
        return mirror.hold().isPresent() || (mirror.sync() == Sync.FAILED && record().enforced());
    }

    private boolean isProtected(MirrorState primary) {
        return primary.has(Hold.ON) && !memory.releasing().contains(primary.link());
    }

    /**
     * Whether the standby reports every replica as up to date and ready to hold writes. The standby must be able to
     * hold writes after a handover, because the giver may take the group back.
     */
    private boolean confirms(String standby, List<MirrorState> primaries) {
        List<MirrorState> reported =
                liveness.heartbeat(standby).map(Beat::mirrors).orElse(List.of());
        return primaries.stream()
                .allMatch(primary -> primary.sync() == Sync.REPLICATING
                        && reported.stream()
                                .anyMatch(replica -> ReplicaRules.confirms(replica, primary) && replica.has(Hold.ON)));
    }

    /** Asks the voters to record that the replicas are outdated, unless they already have. */
    public void outdate() {
        if (!mayWriteAlone()) {
            issue("", record().enforced());
        }
    }

    /** Marks the replicas as outdated, and prevents these links from ever being recorded as up to date again. */
    public void giveUp(List<MirrorState> primaries) {
        memory = new VoteMemory(
                Stream.concat(memory.releasing().stream(), primaries.stream().map(MirrorState::link))
                        .collect(Collectors.toUnmodifiableSet()),
                memory.superseded());
        outdate();
    }

    /**
     * Lets the primary write alone without a majority, on the operator's assurance that no other appliance takes over.
     */
    public void override(String reason) {
        if (!mayWriteAlone()) {
            store(next("", record().enforced()), true);
            context.store((n, at) -> new GroupEvent.Overridden(n, reason, at));
        }
    }

    /** Issues a new record, to supersede any that was sent before the journal was lost and is still in transit. */
    public void onCaughtUp() {
        if (context.ownsClaim() && record().enforced()) {
            store(next("", true), false);
        }
    }

    private void issue(String standby, boolean enforced) {
        boolean issued = isOwn() && record().names(standby) && record().enforced() == enforced;
        if (!issued && context.now().storable() && !context.journal().abstains()) {
            // Turning the replica vote on or off is not settled until a majority has stored the new record.
            store(next(standby, enforced), standby.isEmpty() && mayWriteAlone() && enforced == record().enforced());
        }
    }

    private ReplicaRecord next(String standby, boolean enforced) {
        return new ReplicaRecord(context.claim(), isOwn() ? record().sequence() + 1 : 1, standby, enforced);
    }

    private boolean isOwn() {
        return record().claim().equals(context.claim());
    }

    private void settle() {
        if (state() != VoteState.OUTDATING
                || !context.ownsClaim()
                || !isOwn()
                || context.journal().abstains()) {
            return;
        }
        Set<String> stored = liveness.selfAnd(beat -> beat.claim().equals(context.claim())
                && !beat.abstains()
                && beat.replicas().equals(Optional.of(record())));
        if (GroupRules.isMajority(context.definition(), stored) && context.now().storable()) {
            store(record(), true);
        }
    }

    /** Counts the tie-breaker in place of the peer's vote (ADR 0017). */
    public void settleAlone() {
        if (state() == VoteState.OUTDATING && isOwn()) {
            store(record(), true);
            poll();
        }
    }

    /** Ends the links that can never be recorded as current. The following resync creates new links. */
    public void onTick() {
        // Skip this if the standby is shutting down, because OrderlyStop then ends all links together.
        boolean leaving = liveness.heartbeats().stream().anyMatch(Beat::shuttingDown);
        if (context.isActive() && context.journal().openOperation().isEmpty() && mayWriteAlone() && !leaving) {
            primaries().stream()
                    .filter(mirror -> mirror.sync() == Sync.REPLICATING)
                    .filter(mirror -> mirror.has(Hold.STALE) || (mirror.has(Hold.ON) && !isProtected(mirror)))
                    .forEach(mirror -> context.emit(new MemberEffect.DropMirror(volume(mirror), mirror.link())));
        }
    }

    // --- Runs on a former owner

    /**
     * Releases the held writes of a superseded owner after a delay. No majority will release them now, and a file
     * system with held writes cannot be unmounted.
     */
    private void abandonHeldWrites() {
        if (memory.superseded().isEmpty() && isHolding()) {
            var restarted = new VoteMemory.Superseded(context.deadline(Timings.WRITE_HOLD), false);
            memory = new VoteMemory(memory.releasing(), Optional.of(restarted));
        }
        memory.superseded()
                .filter(superseded -> context.isPast(superseded.releaseAt()))
                .ifPresent(superseded -> primaries().stream()
                        .filter(mirror -> mirror.has(Hold.WAITING))
                        .forEach(mirror -> release(mirror, superseded.isolated())));
    }

    private void release(MirrorState mirror, boolean discardable) {
        context.emit(new MemberEffect.ReleaseWrites(volume(mirror), mirror.link(), discardable));
    }

    private List<MirrorState> primaries() {
        return replicas.replicated()
                .filter(mirror -> mirror.role() == Role.PRIMARY)
                .toList();
    }

    private Volume volume(MirrorState mirror) {
        return context.definition().volume(mirror.volume()).orElseThrow();
    }
}
