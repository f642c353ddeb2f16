package sfo.agent.rules.member.failover;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.group.VoterRules;
import sfo.agent.rules.health.OutdatedCopies;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.handover.HandoverGiver;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.agent.rules.readiness.FailoverAdvice;
import sfo.agent.rules.readiness.FenceRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.readiness.Verdict;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/** The checks before a failover, which {@code sfo check} and {@code sfo plan} share. */
public final class Preflight {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final ProgressMachine progress;
    private final LeaseMachine lease;
    private final TiebreakerMachine tiebreaker;
    private final HealthMachine health;
    private final HandoverGiver giver;
    private final ElectionMachine election;

    public Preflight(
            DecisionContext context,
            LivenessMachine liveness,
            LocalReplicas replicas,
            ProgressMachine progress,
            LeaseMachine lease,
            TiebreakerMachine tiebreaker,
            HealthMachine health,
            HandoverGiver giver,
            ElectionMachine election) {
        this.context = context;
        this.liveness = liveness;
        this.replicas = replicas;
        this.progress = progress;
        this.lease = lease;
        this.tiebreaker = tiebreaker;
        this.health = health;
        this.giver = giver;
        this.election = election;
    }

    /** The appliance to fail over from, unless the operator names one. */
    String failed() {
        return context.ownsClaim()
                ? context.otherMembers().get(0)
                : context.claim().appliance();
    }

    /** Whether the known claim belongs to an appliance other than {@code from}. */
    boolean isClaimedByAnother(String from) {
        return !context.claim().isNone() && !context.claim().appliance().equals(from);
    }

    /** The refusals that need no probe. */
    Optional<Answer> refusal(Requests.Failover request, String from) {
        Claim claim = context.claim();
        String group = context.group();
        String self = context.self();
        if (context.standing() == Standing.HOLDS || context.standing() == Standing.SUPERSEDED) {
            return refused(
                    "cannot fail over " + group + ": " + self + " is already the active appliance",
                    ReasonCode.ALREADY_HOLDS.blocks(self + " holds claim " + claim.tag(), "run: sfo status"));
        }
        if (context.ownsClaim()) {
            // Refuse, because another appliance may have taken over from this one and be silent now (I7).
            return refused(
                    "cannot fail over " + group + ": " + self + " already holds the claim but is not serving the group",
                    heldHere());
        }
        if (context.now().isShuttingDown()) {
            return refused(
                    "cannot fail over " + group + " to " + self,
                    ReasonCode.DESTINATION_BUSY.blocks(self + " is shutting down", "try again after it has booted"));
        }
        if (!context.otherMembers().contains(from)) {
            return Optional.of(Answer.of(
                    ExitCode.USAGE,
                    "\"" + from + "\" is not another member of group " + group + ": expected one of "
                            + String.join(", ", context.otherMembers())));
        }
        if (isClaimedByAnother(from)) {
            return refused(
                    "cannot fail over " + group + " from " + from + ", which is not the active appliance",
                    ReasonCode.WRONG_HOLDER.blocks(
                            "the active appliance is " + claim.appliance() + " (claim " + claim.tag() + ")",
                            "run: sfo failover " + group + " --from " + claim.appliance()));
        }
        Optional<Reason> spare = spare(context.definition(), from).filter(reason -> reason.weight() == Weight.BLOCKS);
        if (spare.isPresent()) {
            return refused("cannot fail over " + group + " to " + self + ", which is a spare", spare.get());
        }
        if (request.fence() && context.me().fenceAgent(from).isEmpty()) {
            return refused(
                    "cannot fence " + from,
                    ReasonCode.NO_FENCE.blocks(
                            "this appliance's settings have no fence device for " + from,
                            "add fence { agent = … } to its entry in peers, or power it off manually"));
        }
        return Optional.empty();
    }

    private static Optional<Answer> refused(String text, Reason reason) {
        return Optional.of(Answer.refused(text + ". No changes were made.", List.of(reason)));
    }

    /** Starts the checks that need the host and the network. */
    void assess(String requestId, OperatorRequest request, String from, List<EvidenceView> evidence) {
        context.emit(new MemberEffect.Assess(
                requestId,
                request,
                context.definition(),
                from,
                liveness.servedMirrors(from),
                liveness.provedDownAt(from),
                giver.hasJustHandedTo(from),
                // sfo check must predict what a failover would do, so it also probes the active appliance if its
                // heartbeats have stopped.
                request instanceof OperatorRequest.Failover
                        || (!context.ownsClaim() && liveness.heartbeat(from).isEmpty()),
                evidence));
    }

    /**
     * Stores the proof that the peer is down. A retry after a rollback needs it, because a later proof would be too
     * late to show that the replicas are up to date (ADR 0006).
     */
    void recordProof(Assessment assessment, Instant probedAt) {
        assessment
                .dossier()
                .ifPresent(report -> liveness.onProbed(
                        new Input.Probed(assessment.from(), Verdict.DEAD.isOf(report), probedAt),
                        replicas.isProofUsable(probedAt)));
    }

    /**
     * The assessment's findings, plus those that depend on the heartbeats.
     *
     * @param needsLease false if the failed appliance is powered off first
     * @param overridden true if the operator has overridden the vote
     */
    List<Reason> findings(Assessment assessment, boolean needsLease, boolean overridden) {
        String from = assessment.from();
        List<Reason> found = byRecord(assessment, overridden);
        // A failover is also refused by the definition in the journal, which can differ from the assessed one.
        Optional<Reason> spare = spare(context.definition(), from)
                .filter(reason -> reason.weight() == Weight.BLOCKS)
                .or(() -> spare(assessment.group(), from));
        List<Reason> all = new ArrayList<>(SpareRules.with(spare, found));
        if (!ReasonCode.MIRROR_BEHIND.isIn(all) && !context.ownsClaim()) {
            progress.notCurrent().forEach(volume -> all.add(OutdatedCopies.behind(context.group(), volume)));
        }
        if (needsLease) {
            lease.unreliable().ifPresent(all::add);
            lease.extensions().refusal().ifPresent(all::add);
        }
        if (liveness.heartbeat(from).isEmpty()) {
            all.replaceAll(reason -> ReasonCode.PEER_ALIVE.isOf(reason)
                    ? reason.withRemedy(
                            "on " + from + ", run: systemctl restart sfo-agent; if that is not possible, power " + from
                                    + " off and try again")
                    : reason);
        }
        return all;
    }

    /**
     * Whether the appliance still responds, but its lease had expired before the checks began.
     *
     * @param elapsed how long the checks took
     */
    boolean isStoppedByLease(Assessment assessment, Duration elapsed) {
        return ReasonCode.PEER_ALIVE.isIn(assessment.reasons()) && lease.hasExpired(elapsed);
    }

    /** The findings without PEER_ALIVE, for an appliance that still responds but whose lease has expired. */
    List<Reason> findingsAfterLease(Assessment assessment, boolean overridden) {
        return findings(assessment, true, overridden).stream()
                .filter(reason -> !ReasonCode.PEER_ALIVE.isOf(reason))
                .toList();
    }

    /** The findings that fencing would resolve but waiting for the lease would not. Empty if the group has no lease. */
    List<Reason> againstLease(Assessment assessment) {
        return LeaseRules.binds(assessment.group()) ? FenceRules.doubts(findings(assessment, true, false)) : List.of();
    }

    /**
     * Whether the lease would allow the failover if there were no fence device. For a group with a shared disk, this is
     * known only if the failed appliance was probed.
     */
    boolean leaseReplacesFence(Assessment assessment) {
        GroupDefinition group = assessment.group();
        return LeaseRules.binds(group)
                && LeaseRules.binds(context.definition())
                && againstLease(assessment).isEmpty()
                && (assessment.dossier().isPresent()
                        || group.volumes().stream()
                                .allMatch(volume -> volume.kind().hasReplica()));
    }

    /** Downgrades the finding about an unresponsive fence device to a warning if the failover does not depend on it. */
    List<Reason> besideLease(Assessment assessment, List<Reason> findings) {
        return findings.stream()
                .map(reason -> ReasonCode.FENCE_SILENT.isOf(reason) && leaseReplacesFence(assessment)
                        ? ReasonCode.FENCE_SILENT.warns(
                                reason.text() + "; a failover relies on the lease instead", reason.mend())
                        : reason)
                .toList();
    }

    /** The kind of evidence that the local replicas are up to date. The voters are asked to confirm it. */
    Basis basis(GroupDefinition group) {
        return VoteRules.decides(group, context.journal().replicas()) ? Basis.RECORD : Basis.TIMING;
    }

    /** Why the replica records do not show that a failover to this appliance keeps every write. */
    Optional<Reason> outdated(GroupDefinition group) {
        if (!VoteRules.vouches(context.journal().replicas(), context.self(), basis(group))) {
            return Optional.of(VoteRules.outdated(context.group(), context.self(), context.self()));
        }
        List<Beat> voters = context.otherVoters(group).stream()
                .filter(voter -> !voter.equals(failed()) && liveness.canVote(voter))
                .flatMap(voter -> liveness.heartbeat(voter).stream())
                .toList();
        return voters.stream()
                .filter(beat -> basis(group) == Basis.RECORD && progress.hasGoneBack(beat))
                .findFirst()
                .map(beat -> VoteRules.forgotten(context.group(), context.self(), beat.from()))
                .or(() -> voters.stream()
                        .filter(beat -> contradicts(beat.replicas(), basis(group)))
                        .findFirst()
                        .map(beat -> VoteRules.outdated(context.group(), context.self(), beat.from())));
    }

    /** Only a newer replica record can contradict ours. A voter with an older record will update it from our heartbeats. */
    boolean contradicts(Optional<ReplicaRecord> ofVoter, Basis basis) {
        return ofVoter.filter(record -> record.isNewerThan(context.journal().replicas())
                        && !VoteRules.vouches(record, context.self(), basis))
                .isPresent();
    }

    /**
     * Judges the replicas by the stored replica record instead of by timing, provided that a majority will confirm the
     * record (ADR 0011).
     */
    private List<Reason> byRecord(Assessment assessment, boolean overridden) {
        GroupDefinition group = assessment.group();
        Optional<Reason> outdated = outdated(group);
        if (outdated.isPresent()) {
            List<Reason> found = new ArrayList<>(assessment.reasons());
            if (!ReasonCode.MIRROR_BEHIND.isIn(found)) {
                found.add(outdated.get());
            }
            return List.copyOf(found);
        }
        Set<String> agreeing = liveness.selfAnd(beat -> liveness.canVote(beat.from())
                && beat.replicas()
                        .filter(record -> record.names(context.self()))
                        .isPresent());
        if (basis(group) == Basis.RECORD
                && VoteRules.areIntact(group, replicas.states())
                && (!overridden || GroupRules.isMajority(group, agreeing))) {
            return assessment.reasons().stream()
                    .filter(ReasonCode.anyOf(ReasonCode.MIRROR_BEHIND, ReasonCode.REPLICAS_APART)
                            .negate())
                    .toList();
        }
        return byTiming(assessment);
    }

    /** Adds a finding if the heartbeats or the clocks suggest that the replicas may be behind (ADR 0006). */
    private List<Reason> byTiming(Assessment assessment) {
        String from = assessment.from();
        List<Reason> found = new ArrayList<>(assessment.reasons());
        boolean missedHeartbeat =
                !liveness.lastNewsAt(from).equals(liveness.lastResponse(from).map(PeerResponse::nanos));
        // Also run this check for a ceded claim, because the appliance that received that claim serves without a
        // mirror.
        if ((missedHeartbeat || context.claim().isCeded()) && !ReasonCode.MIRROR_BEHIND.isIn(found)) {
            ReplicaRules.superseded(assessment.group(), context.claim(), replicas.states())
                    .ifPresent(found::add);
        }
        CurrentOperation operation = context.operation();
        Instant began =
                operation.isEmpty() ? context.now().wall() : operation.get().waitingSinceWall();
        if (!replicas.areLossTimesTrustworthySince(began)
                && (liveness.state(from) != PeerState.DOWN
                        || context.journal().replicas().enforced())
                && !ReasonCode.MIRROR_BEHIND.isIn(found)) {
            found.add(ReplicaRules.lossTimeUnknown(context.group(), from));
        }
        return found;
    }

    private Optional<Reason> spare(GroupDefinition group, String from) {
        return context.ownsClaim()
                ? Optional.empty()
                : SpareRules.against(
                        group,
                        context.self(),
                        from,
                        replicas.states(),
                        liveness.memory().heartbeats());
    }

    /** The answer if the pre-flight checks could not run. */
    Answer notAssessed(Input.Assessed result) {
        return Answer.refused(
                "pre-flight checks could not run. No changes were made on this appliance.",
                List.of(ReasonCode.LOOK_FAILED.blocks(
                        result.error(),
                        "to try again, run: sfo " + result.request().word() + " " + context.group())));
    }

    public void check(String requestId) {
        assess(requestId, new OperatorRequest.Check(), failed(), List.of());
    }

    public void onChecked(Input.Assessed result) {
        context.reply(result.requestId(), result.assessment().map(this::verdict).orElseGet(() -> notAssessed(result)));
    }

    /** Why a failover would not get enough votes now. */
    Optional<Reason> missingVotes(Assessment assessment) {
        GroupDefinition group = assessment.group();
        if (TiebreakerRules.isRequired(group)) {
            return tiebreaker.refusal(group);
        }
        Set<String> available = election.availableVoters(group, assessment.from());
        if (GroupRules.suffice(group, available) || GroupRules.suffice(group, Set.of(context.self()))) {
            return Optional.empty();
        }
        return Optional.of(
                liveness.heartbeat(assessment.from()).isPresent()
                        ? VoterRules.noMajority("a failover", group, available, assessment.from())
                        : FailoverRefusals.tooFewVoters(group, available.size(), "are available"));
    }

    /** If the active appliance is silent, completes the findings' remedies with every flag that the failover needs. */
    List<Reason> advised(Assessment assessment, List<Reason> findings) {
        return liveness.heartbeat(assessment.from()).isPresent()
                ? findings
                : FailoverAdvice.completed(
                        context.group(),
                        findings,
                        findings(assessment, false, true).stream().anyMatch(reason -> reason.weight() == Weight.LOSSY));
    }

    /** The reasons that refuse a failover before its checks run. */
    private List<Reason> notAdmitted() {
        if (context.ownsClaim()) {
            return List.of(heldHere());
        }
        return context.journal().openOperation().stream()
                .map(saga -> ReasonCode.DESTINATION_BUSY.blocks(
                        "operation " + saga + " has not ended on " + context.self(),
                        "run: sfo status " + context.group()))
                .toList();
    }

    /**
     * Reports that the appliance responded during a check's probes, which would make a failover refuse. A check probes
     * only a silent appliance, so any recent response must have arrived during the check.
     */
    private Optional<Reason> lateResponse(Assessment assessment) {
        String from = assessment.from();
        Duration limit = Timings.SILENT.minus(Timings.HEARTBEAT);
        return assessment
                .dossier()
                .flatMap(probed -> isStoppedByLease(assessment, Duration.ZERO)
                        ? liveness.lastMessage(from)
                        : liveness.lastResponse(from))
                .filter(response -> response.age(context.now().nanos()).compareTo(limit) < 0)
                .map(response -> ReasonCode.PEER_ALIVE.blocks(
                        from + " responded during the checks", "to check again, run: sfo check " + context.group()));
    }

    private Reason heldHere() {
        if (!health.outdatedVolumes().isEmpty()) {
            return ReasonCode.HELD_HERE.blocks(
                    "the latest claim known to " + context.self() + " is its own, but it does not have the newest data",
                    "run: sfo status " + context.group());
        }
        return ReasonCode.HELD_HERE.blocks(
                "the latest claim known to " + context.self() + " is its own ("
                        + context.claim().tag() + "); it resumes serving when another member confirms the claim",
                "to resume without that confirmation, run: sfo resume " + context.group()
                        + (context.journal().mayWriteAlone() ? "" : " --override \"REASON\""));
    }

    /**
     * The answer of {@code sfo check}. On the active appliance, it covers the standbys' known state and any obstacle to
     * a failover back to this appliance.
     */
    private Answer verdict(Assessment assessment) {
        if (!context.isActive()) {
            boolean fenced = context.fenceAgent(assessment.from()).isPresent();
            List<Reason> reasons = isStoppedByLease(assessment, Duration.ZERO)
                    ? findingsAfterLease(assessment, false)
                    : fenced
                            ? FenceRules.against(findings(assessment, false, false), false, context.group())
                            : findings(assessment, true, false);
            List<Reason> all = Stream.of(
                            notAdmitted().stream(),
                            besideLease(assessment, reasons).stream(),
                            lateResponse(assessment).filter(any -> !ReasonCode.PEER_ALIVE.isIn(reasons)).stream(),
                            missingVotes(assessment).filter(any -> !context.ownsClaim()).stream())
                    .flatMap(part -> part)
                    .toList();
            return CheckVerdict.of(
                    context.group(), context.self(), false, advised(assessment, all), assessment.dossier());
        }
        List<Reason> reasons = new ArrayList<>(UndoRules.holderReadiness(
                context.definition(),
                context.self(),
                replicas.states(),
                List.copyOf(liveness.memory().heartbeats().keySet()),
                health.brokenResources()));
        assessment.reasons().stream().filter(ReasonCode.STARTED_AT_BOOT::isOf).forEach(reasons::add);
        return CheckVerdict.of(context.group(), context.self(), true, reasons, Optional.empty());
    }
}
