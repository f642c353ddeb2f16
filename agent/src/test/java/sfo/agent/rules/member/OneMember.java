package sfo.agent.rules.member;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.change.ChangeState;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.member.failover.FailoverState;
import sfo.agent.rules.member.replication.ReplicaMemory;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Test fixture: one member of group "files", with its journal and memory, fed one input at a time. */
public final class OneMember {
    public static final Operator ROOT = new Operator(1000, "root", "typed by hand");

    public Member me;
    public GroupState state = GroupState.EMPTY;
    public Memory memory = settledMemory();
    /** The current time. It is both the monotonic clock's reading and the wall clock's offset from noon. */
    public long millis;

    public Stopping stopping = Stopping.NOTHING;

    private Duration off = Duration.ZERO;
    /** The last response from each appliance on channels other than heartbeats. */
    public final Map<String, Instant> seen = new HashMap<>();

    private Decision last = new Decision(memory, List.of(), List.of());
    private int moments;

    public OneMember(String self) {
        me = new Member("files", self, "boot", Optional.empty(), "run:", (group, volume) -> "/srv/" + volume, Map.of());
    }

    /** An agent's memory at time 0, except that it takes proofs at once, as if it had started a minute earlier. */
    public static Memory settledMemory() {
        Memory fresh = Memory.fresh(0);
        return new Memory(
                fresh.liveness(),
                ReplicaMemory.fresh(Duration.ofMinutes(-1).toNanos()),
                fresh.progress(),
                fresh.vote(),
                fresh.lease(),
                fresh.extensions(),
                fresh.isolation(),
                fresh.tiebreaker(),
                fresh.health(),
                fresh.election(),
                fresh.resume(),
                fresh.giver(),
                fresh.receiver(),
                fresh.definedAt(),
                fresh.operation());
    }

    /** A member that knows the group and its claim. */
    public static OneMember of(String self, GroupDefinition group, Claim claim) {
        return new OneMember(self)
                .stored(n -> new GroupEvent.Defined(n, group, Sample.NOON))
                .stored(n -> new GroupEvent.ClaimKnown(n, claim, "before", Sample.NOON));
    }

    /** A member that serves the group, with a saga named after the claim's generation. */
    public static OneMember serving(String self, GroupDefinition group, Claim claim) {
        String saga = "files-" + claim.generation();
        return of(self, group, claim)
                .stored(n -> new GroupEvent.OperationOpened(n, saga, Optional.empty(), Sample.NOON, false))
                .stored(n -> new GroupEvent.Serving(n, saga, "boot", Sample.NOON))
                .stored(n -> new GroupEvent.OperationEnded(n, saga, "DONE", Sample.NOON));
    }

    public OneMember stored(LongFunction<GroupEvent> event) {
        state = state.apply(event.apply(state.ordinal() + 1));
        return this;
    }

    /** Simulates a lost journal. */
    public OneMember forgetful() {
        return stored(n -> new GroupEvent.Abstained(n, "its journal was lost", Sample.NOON));
    }

    public OneMember booted(String boot) {
        me = new Member(me.group(), me.self(), boot, me.repaired(), me.incarnation(), me.mounts(), Map.of());
        return this;
    }

    public OneMember repaired(Instant at) {
        me = new Member(me.group(), me.self(), me.boot(), Optional.of(at), me.incarnation(), me.mounts(), Map.of());
        return this;
    }

    /** Configures a fence device for the appliance. */
    public OneMember fences(String appliance, String agent) {
        Map<String, String> fences = Map.of(appliance, agent);
        me = new Member(me.group(), me.self(), me.boot(), me.repaired(), me.incarnation(), me.mounts(), fences);
        return this;
    }

    /** Simulates an agent restart, which clears the in-memory state. */
    public OneMember restarted() {
        memory = Memory.fresh(millis * 1_000_000);
        return this;
    }

    public OneMember at(long newMillis) {
        millis = newMillis;
        return this;
    }

    /** Offsets the wall clock from now on. The monotonic clock is unaffected. */
    public OneMember clockSet(Duration by) {
        off = by;
        return this;
    }

    public Instant wall() {
        return Sample.NOON.plusMillis(millis).plus(off);
    }

    // --- inputs

    public OneMember on(Input input) {
        String moment = me.self() + "-" + moments++;
        Map<String, PeerResponse> signs = new HashMap<>();
        seen.forEach((from, at) -> signs.put(
                from, new PeerResponse(at, Duration.between(Sample.NOON, at).toNanos())));
        last = MemberRules.on(
                me, state, memory, new Moment(wall(), millis * 1_000_000, moment, signs, true, stopping), input);
        memory = last.memory();
        last.events().forEach(event -> state = state.apply(event));
        return this;
    }

    /** Receives a proposal from a candidate that has the same definition and has just heard this member. */
    public OneMember isAskedFor(Claim claim) {
        return hears(Voting.proposal(claim, state, millis));
    }

    public OneMember hears(GroupMessage message) {
        return on(new Input.Received(message));
    }

    public OneMember tick() {
        return on(new Input.Tick());
    }

    /** Submits an operator request with the ID "w". */
    public OneMember wants(OperatorRequest what) {
        return on(new Input.Request("w", what));
    }

    /** Ends the pending adjustment of the serving saga. An empty error means success. */
    public OneMember adjusted(String saga, String error) {
        return adjusted(saga, AdjustResult.of(error));
    }

    public OneMember adjusted(String saga, AdjustResult result) {
        ChangeState.Adjusting stage =
                (ChangeState.Adjusting) memory.operation().orElseThrow().stage();
        return on(new Input.SagaAdjusted(saga, stage.id(), result));
    }

    /** The member reports that it has stored the current definition. */
    public OneMember storedBy(String member) {
        return hears(new GroupMessage.DefinitionKept(member, "files", state.version(), Optional.empty()));
    }

    public OneMember ended(String saga, SagaState how) {
        return on(new Input.SagaEnded(saga, how));
    }

    /** Ends a saga of this member that took over from appliance {@code from}. */
    public OneMember ended(String saga, Kind kind, String from, Outcome outcome, String why) {
        return ended(saga, over(saga(saga, kind, from), outcome, why));
    }

    // --- results of the last decision

    public List<GroupEvent> events() {
        return last.events();
    }

    public List<MemberEffect> effects() {
        return last.effects();
    }

    public <A extends MemberEffect> List<A> effects(Class<A> kind) {
        return last.effects().stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** The messages sent, except heartbeats. */
    public List<MemberEffect.Send> sent() {
        return effects(MemberEffect.Send.class).stream()
                .filter(send -> !(send.message() instanceof Beat))
                .toList();
    }

    /** The claim proposed to each appliance. */
    public Map<String, Claim> proposed() {
        Map<String, Claim> all = new TreeMap<>();
        for (MemberEffect.Send send : sent()) {
            if (send.message() instanceof GroupMessage.Propose propose) {
                all.put(send.to(), propose.claim());
            }
        }
        return all;
    }

    /** The claim for which this member is requesting votes. */
    public Claim voting() {
        return ((FailoverState.Voting) memory.operation().orElseThrow().stage())
                .ballot()
                .claim();
    }

    /** The last heartbeat sent to an appliance. */
    public Beat beat(String to) {
        return effects(MemberEffect.Send.class).stream()
                .filter(send -> send.to().equals(to) && send.message() instanceof Beat)
                .map(send -> (Beat) send.message())
                .reduce((one, next) -> next)
                .orElseThrow();
    }

    public Optional<Answer> answered() {
        List<MemberEffect.Reply> replies = effects(MemberEffect.Reply.class);
        if (replies.size() > 1 || replies.stream().anyMatch(r -> !r.requestId().equals("w"))) {
            throw new AssertionError("expected one answer: " + replies);
        }
        return replies.stream().map(MemberEffect.Reply::answer).findFirst();
    }

    public Answer answer() {
        return answered().orElseThrow(() -> new AssertionError("no answer among " + effects()));
    }

    /** The text of the NO-MAJORITY refusal. */
    public String noMajority() {
        Answer refused = answer();
        if (refused.exit() != ExitCode.REFUSED
                || refused.reasons().size() != 1
                || !refused.reasons().get(0).code().equals("NO-MAJORITY")) {
            throw new AssertionError(refused);
        }
        return refused.reasons().get(0).text();
    }

    public List<Progress> shown() {
        return effects(MemberEffect.Show.class).stream()
                .map(MemberEffect.Show::progress)
                .toList();
    }

    /** The commands sent to sagas, with the saga names. */
    public List<MemberEffect.Saga> orders() {
        return effects(MemberEffect.Saga.class);
    }

    /** The {@link SagaInput} messages sent to a saga. */
    public List<SagaInput> told(String saga) {
        return orders().stream()
                .filter(order -> order.saga().equals(saga) && order.order() instanceof SagaInput)
                .map(order -> (SagaInput) order.order())
                .toList();
    }

    /** The one saga that was opened, with its request. */
    public Opening opened() {
        List<Opening> all = orders().stream()
                .filter(order -> order.order() instanceof SagaRequest.Open)
                .map(order -> new Opening(order.saga(), (SagaRequest.Open) order.order()))
                .toList();
        if (all.size() != 1) {
            throw new AssertionError("expected one new saga: " + all);
        }
        return all.get(0);
    }

    public record Opening(String saga, SagaRequest.Open order) {}

    public Standing standing() {
        return GroupRules.standing(state, me.self(), me.boot());
    }

    public String waitsFor() {
        Moment now = new Moment(wall(), millis * 1_000_000, "id", Map.of(), true, Stopping.NOTHING);
        return MemberStatus.known(me, state, memory, now, Optional.empty()).waiting();
    }

    // --- requests, sagas, peers

    public static OperatorRequest.Failover failover() {
        return failover(Optional.empty());
    }

    public static OperatorRequest.Failover failover(Optional<String> override) {
        return failover(Optional.empty(), override);
    }

    public static OperatorRequest.Failover failover(Optional<String> from, Optional<String> override) {
        return new OperatorRequest.Failover(
                new Requests.Failover("files", from, Optional.empty(), Optional.empty(), override, false, false), ROOT);
    }

    /** Completes the failover's assessment with no blocking reasons. */
    public OneMember proved(OperatorRequest.Failover request, String from) {
        return proved(request, new Assessment(state.definition().orElseThrow(), from, List.of(), Optional.empty()));
    }

    public OneMember proved(OperatorRequest.Failover request, Assessment assessment) {
        return on(new Input.Assessed("w", request, Optional.of(assessment), ""));
    }

    /** A running saga of this member. */
    public SagaState saga(String id, Kind kind, String from) {
        Resource.OpenInterface open = new Resource.OpenInterface("files", Sample.slot("fo0"), me.self(), List.of());
        Step last = new Step("open.fo0", Phase.OPEN, open, List.of(), 1000, true);
        Plan plan = new Plan("files", me.self(), from, List.of(last));
        return SagaState.EMPTY.apply(new SagaEvent.Opened(
                1, id, kind, plan, state.claim(), me.boot(), "root", "", Optional.empty(), Sample.NOON));
    }

    public static SagaState over(SagaState saga, Outcome outcome, String why) {
        SagaState turned = outcome == Outcome.UNDONE
                ? saga.apply(new SagaEvent.TurnedBack(saga.ordinal() + 1, why, Sample.NOON))
                : saga;
        return turned.apply(new SagaEvent.Ended(turned.ordinal() + 1, outcome, List.of(), Sample.NOON));
    }

    /** A fresh heartbeat from a standby with the same claim and definition version. */
    public Beat standsBy(String from) {
        return fresh(Sample.standingBy(from, state.claim()));
    }

    /** A copy of the heartbeat that acknowledges a current heartbeat of this member. */
    public Beat fresh(Beat beat) {
        return new Beat(
                beat.from(),
                beat.group(),
                beat.boot(),
                state.version(),
                beat.claim(),
                beat.serving(),
                beat.standingBy(),
                beat.mirrors(),
                beat.connections(),
                "mark-of-" + beat.from(),
                Map.of(me.self(), me.incarnation() + millis * 1_000_000),
                beat.abstains(),
                beat.leased(),
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                Optional.empty(),
                Optional.empty());
    }

    /** The resources that the status reports as broken. */
    public List<String> brokenResources() {
        Moment now = new Moment(wall(), millis * 1_000_000, "id", Map.of(), true, Stopping.NOTHING);
        return MemberStatus.known(me, state, memory, now, Optional.empty()).broken();
    }
}
