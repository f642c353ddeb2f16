package sfo.it.simulate;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import sfo.agent.rules.backup.BackupParts;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BadBackup;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.change.ChangeState;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.failover.FailoverState;
import sfo.agent.rules.member.handover.GiverMemory;
import sfo.agent.rules.member.handover.GiverState;
import sfo.agent.rules.member.lease.LeaseMemory;
import sfo.agent.rules.member.replication.Assignment;
import sfo.agent.rules.member.replication.MirrorEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.MirrorTask;
import sfo.agent.rules.member.replication.ReplicaMemory;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.agent.rules.readiness.LivenessRules.Heard;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaDecision;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Sha256;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Deliberate defects in the rules. The simulation must detect each one. */
enum Mutation {
    /** Claims without waiting for a majority's acknowledgements. */
    SKIP_THE_VOTES(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision decision = super.member(me, state, memory, now, input);
            for (String other : others(me, state)) {
                Optional<Claim> claim = decision.memory()
                        .operation()
                        .map(Operation::stage)
                        .filter(FailoverState.Voting.class::isInstance)
                        .map(FailoverState.Voting.class::cast)
                        // Forge no vote from the failed appliance, because that would show that it is alive.
                        .filter(stage -> !stage.takeover().assessment().from().equals(other))
                        .map(stage -> stage.ballot().claim());
                if (claim.isPresent()) {
                    GroupMessage yes = new GroupMessage.Acknowledge(
                            other, me.group(), claim.get(), claim.get(), Optional.empty(), "");
                    GroupState stored = after(state, decision.events());
                    decision =
                            then(decision, super.member(me, stored, decision.memory(), now, new Input.Received(yes)));
                }
            }
            return decision;
        }
    }),
    /** Takes over without claiming the group. */
    SKIP_THE_CLAIM(Defects.storing(
            (state, e) -> e instanceof GroupEvent.ClaimKnown c && c.why().startsWith("failover from")
                    ? new GroupEvent.ClaimKnown(e.ordinal(), state.claim(), "skipped", c.at())
                    : e)),
    /** Treats an unreachable appliance as dead. */
    TRUST_UNREACHABLE(new Rules() {
        @Override
        DossierView judge(String appliance, List<EvidenceView> told, List<Probe> probes, List<Probe> witnesses) {
            return new DossierView(appliance, "DEAD", List.of());
        }
    }),
    /** Treats the peer's silence as proof that it is down, even on a channel that reaches no ping target. */
    COUNT_A_CHANNEL_THAT_REACHES_NOTHING(new Rules() {
        @Override
        DossierView judge(String appliance, List<EvidenceView> told, List<Probe> probes, List<Probe> witnesses) {
            return super.judge(
                    appliance,
                    told,
                    probes,
                    witnesses.stream()
                            .map(w -> new Probe(w.channel(), w.device(), true, Heard.ANSWER, ""))
                            .toList());
        }
    }),
    ACT_BEFORE_THE_JOURNAL(new Rules() {
        @Override
        boolean storesFirst() {
            return false;
        }
    }),
    FORGET_A_PRE_IMAGE(new Rules() {
        @Override
        SagaDecision saga(SagaState state, SagaInput input, boolean mayOpen, boolean released, Instant now) {
            if (input instanceof SagaInput.CheckpointTaken c) {
                Map<String, Facts> less = new HashMap<>(c.before());
                less.remove("network.interface.fo0");
                return super.saga(state, new SagaInput.CheckpointTaken(less, c.error()), mayOpen, released, now);
            }
            return super.saga(state, input, mayOpen, released, now);
        }
    }),
    /** Promotes a replica in the middle of a resync. */
    PROMOTE_IN_MID_RESYNC(new Rules() {
        @Override
        List<Reason> readiness(ReadinessRules.Input in) {
            return without(super.readiness(in), "MIRROR-UNFIT");
        }

        @Override
        boolean volumesGuarded() {
            return false;
        }
    }),
    /** Promotes a replica that may be behind, without a warning. */
    PROMOTE_WHAT_IS_BEHIND(new Rules() {
        @Override
        List<Reason> readiness(ReadinessRules.Input in) {
            return without(super.readiness(in), "MIRROR-BEHIND");
        }
    }),
    /** Assumes that a primary died when it was last heard. */
    TAKE_SILENCE_FOR_DEATH(new Rules() {
        @Override
        boolean pauses() {
            return false;
        }

        @Override
        List<Reason> readiness(ReadinessRules.Input in) {
            return super.readiness(new ReadinessRules.Input(
                    in.group(),
                    in.self(),
                    in.from(),
                    in.mirrors(),
                    in.said(),
                    in.lastSign(),
                    in.lastSign().or(in::death),
                    in.backup(),
                    in.devices(),
                    in.lacks()));
        }
    }),
    /** Treats a cleanly stopped replica as up to date, even if another appliance has served since. */
    TRUST_AN_OLD_ORDERLY_END(World.FIRST_WITH_MOVES, new Rules() {
        @Override
        List<Reason> readiness(ReadinessRules.Input in) {
            return in.mirrors().values().stream().allMatch(state -> state.sync() == Sync.CLEAN)
                    ? without(super.readiness(in), "MIRROR-BEHIND")
                    : super.readiness(in);
        }
    }),
    /** Serves after a boot without confirming its claim. */
    ACTIVATE_AT_BOOT(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision decision = super.member(me, state, memory, now, input);
            boolean booted = input instanceof Input.JournalRead
                    && GroupRules.standing(state, me.self(), me.boot()) == Standing.UNCONFIRMED;
            if (!booted) {
                return decision;
            }
            OperatorRequest resume =
                    new OperatorRequest.Resume(new Operator(0, "agent", ""), List.of(), Optional.empty(), false);
            Decision begun = super.member(me, state, decision.memory(), now, new Input.Request("boot", resume));
            Decision resumed = super.member(me, state, begun.memory(), now, new Input.PeerClaims("boot", Map.of()));
            return then(decision, resumed);
        }
    }),
    /** Hands over without waiting for the home's replica to resync. */
    UNDO_WITHOUT_RESYNC(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Input blind = input instanceof Input.Mirrors m ? new Input.Mirrors(replicating(m.states())) : input;
            if (input instanceof Input.Received h && h.message() instanceof Beat b) {
                List<MirrorState> same = b.serving() ? b.mirrors() : replicating(b.mirrors());
                blind = new Input.Received(Defects.copy(b, same, b.heard(), b.replicas()));
            }
            return super.member(me, state, memory, now, blind);
        }

        @Override
        boolean volumesGuarded() {
            return false;
        }
    }),
    /** Keeps the claim after a failover is rolled back. */
    LET_A_ROLLED_BACK_CLAIM_STAND(Defects.storing(
            (state, e) -> e instanceof GroupEvent.ClaimKnown c && c.why().startsWith("rollback")
                    ? new GroupEvent.ClaimKnown(c.ordinal(), state.claim(), "stands", c.at())
                    : e)),
    /** Assumes that no client wrote if a failover crashed while it was bringing up the address. */
    FORGET_THAT_IT_MAY_HAVE_BEEN_OPEN(Defects.seeing(
            input -> input instanceof Input.SagaEnded e ? new Input.SagaEnded(e.saga(), neverOpen(e.state())) : input)),
    /** Breaks a tie between claims of the same generation by their sort order. */
    RESOLVE_A_TIE(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            if (input instanceof Input.Received h
                    && h.message() instanceof Beat b
                    && b.claim().conflictsWith(state.claim())
                    && b.claim().compareTo(state.claim()) > 0) {
                GroupEvent taken = new GroupEvent.ClaimKnown(state.ordinal() + 1, b.claim(), "higher", now.wall());
                return new Decision(memory, List.of(taken), List.of());
            }
            return super.member(me, state, memory, now, input);
        }
    }),
    OPEN_AFTER_THE_PERMIT_RAN_OUT(new Rules() {
        @Override
        boolean mayOpen(OptionalLong until, long nanos) {
            return true;
        }
    }),
    /** Takes a permit back as soon as it is given. */
    TAKE_BACK_TOO_SOON(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            if (!(input instanceof Input.Tick && memory.giver().state() instanceof GiverState.Permitted permitted)) {
                return super.member(me, state, memory, now, input);
            }
            GiverState expired = new GiverState.Expired(
                    permitted.offer(), permitted.deadline(), Set.of(), false, false, GiverState.Fence.NONE);
            GiverMemory giver = new GiverMemory(
                    expired, memory.giver().resendAt(), memory.giver().backupDueAt());
            return super.member(
                    me,
                    state,
                    with(memory, memory.replicas(), memory.lease(), giver, memory.operation()),
                    now,
                    new Input.ReceiverProbed(permitted.offer().claim(), true));
        }
    }),
    /** Acknowledges whatever claim is proposed, however low. */
    SKIP_THE_GENERATION_CHECK(Defects.emitting(effect -> effect instanceof MemberEffect.Send s
                    && s.message() instanceof GroupMessage.Acknowledge a
            ? new MemberEffect.Send(
                    s.to(),
                    new GroupMessage.Acknowledge(a.from(), a.group(), a.proposed(), a.proposed(), Optional.empty(), ""))
            : effect)),
    /** Renews its lease without confirmation from the voters. */
    RENEW_THE_LEASE_UNCONFIRMED(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision d = super.member(me, state, memory, now, input);
            boolean serves = state.servingSaga().isPresent()
                    && state.definition().flatMap(g -> g.lease()).isPresent();
            if (!serves || !(input instanceof Input.Tick)) {
                return d;
            }
            List<MemberEffect> effects = new ArrayList<>(d.effects());
            effects.add(new MemberEffect.PassUntil(state.definition().get(), now.nanos() + 5_000_000_000L));
            return new Decision(d.memory(), d.events(), effects);
        }
    }),
    /** Votes for a candidate while still hearing the active appliance. */
    VOTE_AGAINST_ONE_THAT_IS_HEARD(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Map<String, Long> earlier = new HashMap<>(memory.lease().activeHeardAt());
            if (input instanceof Input.Received h && h.message() instanceof GroupMessage.Propose) {
                earlier.replaceAll((holder, heard) -> heard - Timings.SILENT.toNanos());
            }
            return super.member(me, state, withActiveHeardAt(memory, earlier), now, input);
        }
    }),
    /** Treats an appliance as dead although other voters still hear it. */
    IGNORE_WHAT_OTHERS_TELL(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Input alone = input;
            if (input instanceof Input.Received h && h.message() instanceof Beat b) {
                Map<String, String> ofThis = new HashMap<>(b.heard());
                ofThis.keySet().retainAll(List.of(me.self()));
                alone = new Input.Received(Defects.copy(b, b.mirrors(), ofThis, b.replicas()));
            }
            return super.member(me, state, memory, now, alone);
        }
    }),
    /** Claims the group before the previous owner's lease has expired. */
    CLAIM_DURING_THE_LEASE(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            return super.member(me, state, withActiveHeardAt(memory, Map.of()), now, input);
        }
    }),
    /** Keeps serving after learning of a higher claim. */
    NEVER_RELEASE(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision d = super.member(me, state, memory, now, input);
            boolean reopens = d.events().stream()
                    .anyMatch(e -> e instanceof GroupEvent.OperationReopened r
                            && r.why().contains("is now claimed by"));
            Predicate<MemberEffect> releases =
                    effect -> effect instanceof MemberEffect.Saga s && s.order() instanceof SagaInput.Release;
            return reopens
                    ? new Decision(
                            d.memory(),
                            d.events().stream()
                                    .filter(e -> !(e instanceof GroupEvent.OperationReopened))
                                    .toList(),
                            d.effects().stream().filter(releases.negate()).toList())
                    : d;
        }
    }),
    /** Increments the definition version without regard to the claim's generation. */
    COUNT_VERSIONS_WITHOUT_THE_CLAIM(new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision d = super.member(me, state, memory, now, input);
            boolean makes = state.claim().appliance().equals(me.self());
            List<GroupEvent> events = d.events().stream()
                    .map(e -> makes && e instanceof GroupEvent.Defined g
                            ? new GroupEvent.Defined(g.ordinal(), g.definition().above(state.version()), g.at())
                            : e)
                    .toList();
            return new Decision(d.memory(), events, d.effects());
        }
    }),
    /** Votes for any claim that it already knows, even while a lease that it confirmed may still be running. */
    VOTE_FOR_WHAT_IS_HEARD_OF(new Rules() {
        @Override
        boolean pauses() {
            return false;
        }

        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision d = super.member(me, state, memory, now, input);
            Claim known = after(state, d.events()).claim();
            List<MemberEffect> effects = d.effects().stream()
                    .map(effect -> effect instanceof MemberEffect.Send s
                                    && s.message() instanceof GroupMessage.Acknowledge a
                                    && a.proposed().equals(known)
                            ? new MemberEffect.Send(
                                    s.to(),
                                    new GroupMessage.Acknowledge(
                                            a.from(), a.group(), known, known, Optional.empty(), ""))
                            : effect)
                    .toList();
            return new Decision(d.memory(), d.events(), effects);
        }
    }),
    /** Votes and confirms claims after losing its journal. */
    LET_AN_AMNESIAC_VOTE(Defects.storing((_, e) ->
            e instanceof GroupEvent.Abstained a ? new GroupEvent.CaughtUp(a.ordinal(), "as if it had", a.at()) : e)),
    /** Changes the voters, members or lease without a majority of the former voters. */
    FORGET_THE_FORMER_TERMS(Defects.storing((_, e) ->
            e instanceof GroupEvent.Defined g && g.definition().former().isPresent()
                    ? new GroupEvent.Defined(
                            g.ordinal(), g.definition().on(g.definition().terms()), g.at())
                    : e)),
    /** Accepts a config backup with a wrong checksum or signature. */
    LET_A_BAD_BACKUP_REPLACE_A_GOOD_ONE(new Rules() {
        @Override
        Inventory content(BackupHeader header, String payload, Optional<String> sealFault) throws BadBackup {
            BackupHeader suits = new BackupHeader(
                    header.format(),
                    header.appliance(),
                    header.epoch(),
                    header.sequence(),
                    header.made(),
                    header.schema(),
                    Sha256.of(payload),
                    BackupParts.utf8Length(payload),
                    header.parts());
            return super.content(suits, payload, Optional.empty());
        }
    }),
    /** Uses the oldest config backup that contains the group. */
    ACCEPT_A_STALE_BACKUP(new Rules() {
        @Override
        BackupRules.Choice choose(
                String appliance, String group, Collection<BackupRules.Kept> kept, Instant now, Duration oldAfter) {
            List<BackupRules.Kept> oldest = kept.stream()
                    .filter(k -> k.good() && k.groups().contains(group))
                    .min(Comparator.comparing(BackupRules.Kept::ref))
                    .stream()
                    .toList();
            return super.choose(appliance, group, oldest.isEmpty() ? kept : oldest, now, oldAfter);
        }
    }),
    /** Omits a group from the config backups while the appliance holds the group's claim but is not serving it. */
    BACK_UP_ONLY_WHAT_IS_SERVED(new Rules() {
        @Override
        Optional<GroupDefinition> held(GroupState state, Member me) {
            return super.held(state, me)
                    .filter(d -> GroupRules.standing(state, me.self(), me.boot()) == Standing.HOLDS);
        }
    }),
    /** Lets a spare take over from its older copy as if it were the standby. */
    TRUST_A_SPARE(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            boolean failsOver = input instanceof Input.Assessed
                    || (input instanceof Input.Request w && w.request() instanceof OperatorRequest.Failover);
            UnaryOperator<GroupDefinition> standby =
                    d -> d.withReplicas(List.of(state.claim().appliance(), me.self()))
                            .above(d.version() - 1);
            Input trusting = input instanceof Input.Assessed a
                    ? new Input.Assessed(
                            a.requestId(),
                            a.request(),
                            a.assessment()
                                    .map(it -> new Assessment(
                                            standby.apply(it.group()), it.from(), it.reasons(), it.dossier())),
                            a.error())
                    : input;
            return super.member(
                    me, failsOver ? seeing(state, standby, state.autoStop()) : state, memory, now, trusting);
        }
    }),
    /** Ends the mirror to the old standby before a majority knows of the new one. */
    DROP_THE_STANDBY_EARLY(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Decision d = super.member(me, state, memory, now, input);
            boolean announces = d.memory()
                    .operation()
                    .filter(o -> o.stage() instanceof ChangeState.Announcing)
                    .isPresent();
            return then(
                    d,
                    new Decision(
                            d.memory(),
                            List.of(),
                            memory.replicas().states().stream()
                                    .filter(mirror -> announces)
                                    .<MemberEffect>map(mirror -> new MemberEffect.DropMirror(
                                            state.definition()
                                                    .orElseThrow()
                                                    .volumes()
                                                    .get(0),
                                            mirror.link()))
                                    .toList()));
        }
    }),
    /** Chooses no new standby after a failover. */
    LEAVE_THE_SPARES_IDLE(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            UnaryOperator<GroupDefinition> nobody = d -> d.members().stream()
                    .reduce(d, (all, m) -> all.withMaintenance(m, true), (x, y) -> y)
                    .above(d.version() - 1);
            return super.member(
                    me,
                    input instanceof Input.Tick ? seeing(state, nobody, state.autoStop()) : state,
                    memory,
                    now,
                    input);
        }
    }),
    /** Fails over automatically although the group does not use the replica vote. */
    AUTOMATE_WITHOUT_THE_VOTE(World.FIRST_AUTOMATIC + World.WITH_TIMING_RULE, VoteDefects.assumingTheVote()),

    /** Fails over automatically during maintenance. */
    AUTOMATE_IN_MAINTENANCE(World.FIRST_AUTOMATIC, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            UnaryOperator<GroupDefinition> none = d -> d.members().stream()
                    .reduce(d, (all, m) -> all.withMaintenance(m, false), (x, y) -> y)
                    .above(d.version() - 1);
            boolean standsBy =
                    state.servingSaga().isEmpty() && state.openOperation().isEmpty();
            return super.member(me, standsBy ? seeing(state, none, state.autoStop()) : state, memory, now, input);
        }
    }),
    /** Repeats an automatic failover that failed. */
    AUTOMATE_AGAIN_AFTER_A_FAILURE(World.FIRST_AUTOMATIC, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            return super.member(me, seeing(state, d -> d, Optional.empty()), memory, now, input);
        }
    }),
    /** Starts the units without waiting for the mounts. */
    START_UNITS_BEFORE_THE_MOUNTS(
            World.FIRST_WITH_UNITS_AND_DRILLS,
            notWaiting(step -> step.resource() instanceof Resource.SystemdUnit, "storage.")),
    /** Opens the address without waiting for the units. */
    OPEN_BEFORE_THE_UNITS(
            World.FIRST_WITH_UNITS_AND_DRILLS, notWaiting(step -> step.phase() == Phase.OPEN, "servers.unit.")),
    /** Runs a drill whatever the state of the replica. */
    DRILL_AN_OLD_REPLICA(World.FIRST_WITH_UNITS_AND_DRILLS, new Rules() {
        @Override
        List<Reason> againstDrill(GroupViews.Known known, String self) {
            return DrillRules.isStandby(known.state(), self) ? List.of() : super.againstDrill(known, self);
        }
    }),
    /** Runs every step of the failover in a drill. */
    DRILL_THE_WHOLE_PLAN(World.FIRST_WITH_UNITS_AND_DRILLS, new Rules() {
        @Override
        Plan drillPlan(GroupDefinition group, String name, String self, Claim claim) {
            return Planner.plan(new Planner.Input(
                    group,
                    self,
                    claim.appliance(),
                    claim,
                    Map.of(Group.VOLUME, "/srv/" + name),
                    List.of(),
                    List.of(),
                    Optional.empty()));
        }
    }),
    /** Considers a drill due again right after it has run. */
    FORGET_THE_LAST_DRILL(World.FIRST_WITH_UNITS_AND_DRILLS, new Rules() {
        @Override
        boolean isDrillDue(DrillSchedule schedule, Optional<Drill> last, Instant now) {
            return super.isDrillDue(schedule, Optional.empty(), now);
        }
    }),
    /** Runs no drill while the last one is dated in the future. */
    WAIT_FOR_A_DRILL_IN_THE_FUTURE(World.FIRST_WITH_UNITS_AND_DRILLS, new Rules() {
        @Override
        boolean isDrillDue(DrillSchedule schedule, Optional<Drill> last, Instant now) {
            return last.filter(drill -> drill.started().isAfter(now)).isEmpty()
                    && super.isDrillDue(schedule, last, now);
        }
    }),
    /** Takes a group back from the silent receiver of a handover, ignoring writes that only the receiver may have. */
    TAKE_BACK_DESPITE_A_LOST_MIRROR(World.FIRST_INTERRUPTED + World.WITH_TIMING_RULE, new Rules() {
        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            Memory seen = input instanceof Input.ReceiverProbed
                    ? super.member(
                                    me,
                                    state,
                                    memory,
                                    now,
                                    new Input.Mirrors(
                                            replicating(memory.replicas().states())))
                            .memory()
                    : memory;
            return super.member(me, state, seen, now, input);
        }
    }),
    /** Opens a replica with diverged writes although no operator agreed to discard them. */
    OVERWRITE_DIVERGED_WRITES(new Rules() {
        @Override
        boolean pauses() {
            return false;
        }

        @Override
        ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
            MirrorInput forced =
                    input instanceof MirrorInput.Received in && in.message() instanceof MirrorMessage.OpenTarget m
                            ? new MirrorInput.Received(new MirrorMessage.OpenTarget(
                                    m.from(), group, m.volume(), m.claim(), true, Optional.empty()))
                            : input;
            return super.replication(self, group, memory, forced);
        }
    }),
    /** Tells the standby that its replica is up to date while the resync still runs. */
    CONFIRM_DURING_THE_RESYNC(new Rules() {
        @Override
        ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
            ReplicationMachine.Result result = super.replication(self, group, memory, input);
            List<MirrorEffect> effects = new ArrayList<>(result.effects());
            if (input instanceof MirrorInput.StatesRead read
                    && read.states().get(0).sync() == Sync.SYNCING) {
                MirrorState primary = read.states().get(0);
                memory.assignment().map(Assignment::group).ifPresent(known -> {
                    Volume volume = known.volumes().get(0);
                    MirrorMessage synced =
                            new MirrorMessage.Synced(self, group, volume, primary.claim(), primary.link());
                    known.peersOf(self, volume).forEach(peer -> effects.add(new MirrorEffect.Send(peer, synced)));
                });
            }
            return new ReplicationMachine.Result(result.memory(), effects, result.unsettled());
        }
    }),
    /** Starts the resync before the standby has marked its replica as inconsistent. */
    RESYNC_WITHOUT_MARKING_THE_REPLICA(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
            MirrorInput skipped =
                    input instanceof MirrorInput.Received in && in.message() instanceof MirrorMessage.Begins m
                            ? new MirrorInput.TaskEnded(new MirrorTask.Begin(m.volume(), m), "")
                            : input;
            return super.replication(self, group, memory, skipped);
        }
    }),
    /** Never retries the request to open a replica after that request has failed. */
    OPEN_THE_REPLICA_ONLY_ONCE(World.FIRST_WITH_SPARES, new Rules() {
        @Override
        ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
            ReplicationMachine.Result result = super.replication(self, group, memory, input);
            return new ReplicationMachine.Result(result.memory(), result.effects(), false);
        }
    }),
    /** Acknowledges writes without the replica before a majority has recorded it as outdated. */
    ACKNOWLEDGE_BEFORE_THE_MAJORITY(World.FIRST_AUTOMATIC, VoteDefects.releasingEarly()),
    /** Records the replica as current before it is synchronous. */
    CLEAR_THE_RECORD_EARLY(World.FIRST_AUTOMATIC, VoteDefects.clearingEarly()),
    /** Elects a standby that a voter has recorded as outdated. */
    IGNORE_THE_RECORD_OF_A_VOTER(World.FIRST_AUTOMATIC, VoteDefects.ignoringRecords(GroupMessage.Propose.Basis.RECORD)),
    /**
     * Ignores which proposal a reply answers. A late refusal of an earlier proposal then counts as a vote for the
     * highest claim that the voter knows.
     */
    COUNT_A_REFUSAL(World.FIRST_WITH_DELAYED_VOTES, VoteDefects.ignoringWhatWasProposed()),
    /** Still needs a majority for the lease after an override. */
    KEEP_THE_LEASE_AFTER_AN_OVERRIDE(World.FIRST_WITH_ADMINISTRATOR, OperatorDefects.keepingTheLeaseAfterAnOverride()),
    /** Passes a check although a failover would find no majority. */
    CHECK_WITHOUT_THE_VOTERS(World.FIRST_WITH_ADMINISTRATOR, OperatorDefects.checkingWithoutTheVoters()),
    /** Moves a group although too few voters respond to renew the receiver's lease. */
    MOVE_WITHOUT_A_MAJORITY(World.FIRST_WITH_ADMINISTRATOR, OperatorDefects.handingOverWithoutAMajority()),
    /** Reports a change as done, without a warning, although a member has not stored it. */
    PROMISE_AN_UNREPLICATED_CHANGE(
            World.FIRST_WITH_UNITS_AND_DRILLS,
            Defects.emitting(effect -> effect instanceof MemberEffect.Reply reply
                            && ReasonCode.CHANGE_NOT_REPLICATED.isIn(
                                    reply.answer().reasons())
                    ? new MemberEffect.Reply(
                            reply.requestId(), Answer.done(reply.answer().text()))
                    : effect)),

    /** Cedes a group to a standby that lacks writes. */
    CEDE_WITHOUT_PROOF(World.FIRST_WITH_HEALTH_FAULTS, HealthDefects.cedingWithoutProof()),
    /** Releases a DRBD volume whose disk hangs before it cedes the group, instead of letting the lease expire. */
    RELEASE_A_HUNG_DISK_FIRST(World.FIRST_WITH_HEALTH_FAULTS, HealthDefects.mistakingHungDisksForDead()),

    /** Ignores health faults: neither repairs them nor hands the group over. */
    IGNORE_THE_HEALTH_PROBES(World.FIRST_WITH_HEALTH_FAULTS, HealthDefects.ignoringFaults()),

    /** Knows only who wrote a copy, and not how far. */
    RECORD_NO_PROGRESS(World.FIRST_WITH_PROGRESS, ProgressDefects.recordingNoProgress()),
    /** Lets the engine's own records decide what a resync copies. */
    IGNORE_THE_BRANCH_POINT(World.FIRST_WITH_PROGRESS, ProgressDefects.ignoringTheBranchPoint()),
    /** A reinstalled owner does not yield the group. */
    OVERLOOK_A_MISSING_COPY(World.FIRST_WITH_PROGRESS, ProgressDefects.overlookingAMissingCopy()),

    /** Counts every attempt at the tie-breaker as a win. */
    ALWAYS_WIN_THE_TIEBREAKER(World.FIRST_WITH_TIEBREAKER, VoteDefects.alwaysWinning()),

    /** An appliance that is cut off keeps acknowledging. */
    SERVE_WHILE_CUT_OFF(Contact.misreading(Isolation.WATCHED, new Input.ContactProbed(true, true, false))),
    /** The loss of the peer alone pauses the group. */
    PAUSE_WITHOUT_THE_PEER(Contact.misreading(Isolation.WATCHED, new Input.ContactProbed(false, false, false)));

    @SuppressWarnings("ImmutableEnumChecker") // The rules have no state.
    final Rules rules;

    /** The first seed whose schedule can exercise the defect. */
    final long firstSeed;

    Mutation(Rules rules) {
        this(1, rules);
    }

    Mutation(long firstSeed, Rules rules) {
        this.firstSeed = firstSeed;
        this.rules = rules;
    }

    /** Returns rules that remove the chosen steps' dependencies on steps whose ID starts with {@code prefix}. */
    private static Rules notWaiting(Predicate<Step> chosen, String prefix) {
        return new Rules() {
            @Override
            Plan plan(Plan planned) {
                return planned.with(planned.steps().stream()
                        .map(s -> s.withAfter(s.after().stream()
                                .filter(id -> !chosen.test(s) || !id.startsWith(prefix))
                                .toList())));
            }
        };
    }

    private static GroupState seeing(
            GroupState s, UnaryOperator<GroupDefinition> change, Optional<GroupEvent.AutoFailoverStopped> stop) {
        return seeing(s, change, stop, s.replicas(), s.replicasSettled());
    }

    static GroupState seeing(
            GroupState s,
            UnaryOperator<GroupDefinition> change,
            Optional<GroupEvent.AutoFailoverStopped> stop,
            ReplicaRecord replicas,
            boolean settled) {
        return new GroupState(
                s.ordinal(),
                s.definition().map(change),
                s.claim(),
                s.movedTo(),
                s.conflict(),
                s.servingSaga(),
                s.servingBoot(),
                s.openOperation(),
                s.returnsTo(),
                s.operations(),
                s.permanentOperations(),
                s.lastSigns(),
                s.deaths(),
                s.abstained(),
                s.abstains(),
                s.leased(),
                s.extensions(),
                s.overridden(),
                s.unmirrored(),
                s.skipped(),
                stop,
                replicas,
                settled,
                s.unreplicated(),
                s.overruled(),
                s.destroyed());
    }

    private static Memory withActiveHeardAt(Memory m, Map<String, Long> heard) {
        LeaseMemory lease =
                new LeaseMemory(heard, m.lease().passUntil(), m.lease().permitUntil());
        return with(m, m.replicas(), lease, m.giver(), m.operation());
    }

    private static Memory with(
            Memory m, ReplicaMemory replicas, LeaseMemory lease, GiverMemory giver, Optional<Operation> operation) {
        return new Memory(
                m.liveness(),
                replicas,
                m.progress(),
                m.vote(),
                lease,
                m.extensions(),
                m.isolation(),
                m.tiebreaker(),
                m.health(),
                m.election(),
                m.resume(),
                giver,
                m.receiver(),
                m.definedAt(),
                operation);
    }

    private static List<String> others(Member me, GroupState state) {
        return state.definition().stream()
                .flatMap(d -> d.members().stream())
                .filter(m -> !m.equals(me.self()))
                .toList();
    }

    private static List<Reason> without(List<Reason> reasons, String code) {
        return reasons.stream().filter(r -> !r.code().equals(code)).toList();
    }

    private static GroupState after(GroupState state, List<GroupEvent> events) {
        GroupState after = state;
        for (GroupEvent event : events) {
            after = after.apply(event);
        }
        return after;
    }

    /** Combines two consecutive decisions. */
    private static Decision then(Decision first, Decision second) {
        List<MemberEffect> effects = new ArrayList<>(first.effects());
        effects.addAll(second.effects());
        List<GroupEvent> events = new ArrayList<>(first.events());
        events.addAll(second.events());
        return new Decision(second.memory(), events, effects);
    }

    private static List<MirrorState> replicating(List<MirrorState> states) {
        return states.stream()
                .map(s -> new MirrorState(
                        s.group(),
                        s.volume(),
                        s.role() == Role.PRIMARY ? Role.PRIMARY : Role.SECONDARY,
                        s.claim(),
                        Sync.REPLICATING,
                        s.since(),
                        0,
                        s.link(),
                        ""))
                .toList();
    }

    private static SagaState neverOpen(SagaState s) {
        return new SagaState(
                s.ordinal(),
                s.opened(),
                s.before(),
                s.marks(),
                s.notes(),
                s.millis(),
                s.attempts(),
                s.back(),
                false,
                s.why(),
                s.undo(),
                s.permitted(),
                s.handOver(),
                s.adjusting(),
                s.ended(),
                List.of(),
                s.history());
    }
}
