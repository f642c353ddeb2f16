package sfo.it.simulate;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.failover.AutomaticFailover;
import sfo.agent.rules.member.failover.FailoverState;
import sfo.agent.rules.member.replication.Assignment;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.Verdict;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Target;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** An appliance's part in a group: what its journal, its agent and its host hold of it. Others may have none in it. */
final class Part {
    /** In milliseconds: less than the time after which one counts as silent. */
    private static final long GAP = 2_500;

    /** In milliseconds: more than a vote takes, and what others tell. */
    private static final long LONG = 12_000;

    /** In milliseconds, until a hello is answered. */
    private static final long HELLO = 300;

    /** Since when another one's words come without a gap, and when the last came. */
    private record Heard(long since, long last) {}

    final Group group;
    final Node node;
    final World world;
    final int number;
    final String name;
    final Side side = new Side();
    final Hands hands;
    final Replication replication;
    final Ailments ailments;
    private final Drills drills;

    /** What is on disk. */
    private GroupState stored = GroupState.EMPTY;

    private final Map<String, List<SagaEvent>> sagaLogs = new HashMap<>();

    // what dies with the agent
    private Member me;
    private GroupState state = GroupState.EMPTY;
    private Memory memory = Memory.fresh(0);
    private final Deque<Input> inbox = new ArrayDeque<>();
    private final Map<String, Heard> hears = new HashMap<>();
    private boolean storing;
    private final Map<String, Saga> sagas = new TreeMap<>();
    private final Map<String, OperatorRequest> wishes = new HashMap<>();
    /** What an operator's command goes on with, by the name under which it is answered. */
    private final Map<String, Runnable> then = new HashMap<>();

    private final Map<String, CompletableFuture<Answer>> awaited = new HashMap<>();
    /** An appliance that lives, whose death was proved here because no channel leads there, and no lease binds it. */
    private Optional<Part> apartFrom = Optional.empty();
    /** The last operation that an operator began here put up with lost writes. */
    private boolean lossPutUpWith;

    /** The claims under which an operator agreed to discard the diverged writes of a replica. */
    private final Set<Claim> mayDiscard = new HashSet<>();

    private Claim lossAcceptedUnder = Claim.NONE;
    private boolean takesOver;
    /** The setting under which an automatic failover was rolled back here. */
    private Optional<Instant> failedUnder = Optional.empty();
    /** Whether its host has the lease's gate, and until when frames pass that. */
    boolean gated;

    private long passUntil;

    Part(Group group, Node node) {
        this.group = group;
        this.node = node;
        this.world = node.world;
        this.number = node.number;
        this.name = node.name;
        this.hands = new Hands(this);
        this.replication = new Replication(this);
        this.ailments = new Ailments(this);
        this.drills = new Drills(this);
        this.me = member("");
        if (world.spares) {
            side.since = Optional.of(world.wall()); // Its backing was created with the volume.
        }
    }

    private Member member(String incarnation) {
        return new Member(
                group.name(),
                name,
                node.boot(),
                Optional.empty(),
                incarnation,
                (of, volume) -> "/srv/" + volume,
                group.definition().members().stream()
                        .filter(member -> world.fences)
                        .collect(Collectors.toMap(member -> member, member -> "fence_sim")));
    }

    // --- what is true

    boolean isOpen() {
        return node.power && hands.isOpen() && passes();
    }

    /** There is no gate, or its lease runs; its kernel's clock tells, whatever became of its agent. */
    boolean passes() {
        return !gated || world.now() < passUntil;
    }

    boolean isAdjusting() {
        return sagas.values().stream().anyMatch(Saga::isAdjusting);
    }

    /** A member, whatever became of its journal; or one that votes, by what it knows. */
    boolean hasPart() {
        return group.isMember(this)
                || definition().filter(d -> d.hasVoter(name)).isPresent();
    }

    /** What it knows of the group, on its disk. */
    Optional<GroupDefinition> definition() {
        return stored.definition();
    }

    boolean isMounted() {
        return hands.isMounted();
    }

    Claim claim() {
        return stored.claim();
    }

    Standing standing() {
        return GroupRules.standing(state, name, node.boot());
    }

    boolean isServing() {
        return node.answers()
                && standing() == Standing.HOLDS
                && state.openOperation().isEmpty();
    }

    boolean mayDiscard(Claim claim) {
        return mayDiscard.contains(claim);
    }

    boolean lossPutUpWith() {
        return lossPutUpWith;
    }

    /** Whether what it serves, or is about to, is another's, which it has proved to be dead. */
    boolean takesOver() {
        return takesOver;
    }

    /** It has seen proof of the other's death, and nothing since. */
    boolean holdsDead(Part other) {
        Instant death = stored.deaths().get(other.name);
        return death != null
                && lastSign(other.name)
                        .map(PeerResponse::at)
                        .filter(death::isBefore)
                        .isEmpty();
    }

    /** Whether a failover has accepted the proof and only waits for the lease. */
    boolean awaitsLease() {
        return node.hasAgent()
                && memory.operation()
                        .filter(operation -> operation.stage() instanceof FailoverState.AwaitingLease)
                        .isPresent();
    }

    /** On any channel. */
    Optional<PeerResponse> lastSign(String appliance) {
        return PeerResponse.last(Stream.of(
                        memory.liveness().responses().get(appliance),
                        node.seen().get(appliance))
                .flatMap(Stream::ofNullable));
    }

    /** What other members tell of it. */
    List<EvidenceView> told(String appliance) {
        Optional<PeerResponse> told =
                Optional.ofNullable(memory.liveness().relayed().get(appliance));
        return LivenessRules.withTold(List.of(), told, lastSign(appliance), node.nanos());
    }

    /** For so long, and without a gap, that whatever is decided here is decided by one who hears {@code other}. */
    boolean hearsOn(Part other) {
        Heard heard = hears.get(other.name);
        return node.answers() && heard != null && world.now() - heard.last < GAP && heard.last - heard.since > LONG;
    }

    private void hears(String from) {
        Heard before = hears.get(from);
        long since = before != null && world.now() - before.last < GAP ? before.since : world.now();
        hears.put(from, new Heard(since, world.now()));
    }

    /** No word of an operator is needed here: all know one claim, and nobody but its holder has anything. */
    boolean agrees() {
        return group.parts()
                        .filter(Part::hasPart)
                        .allMatch(
                                p -> p.claim().equals(claim()) && p.definition().equals(definition()))
                && !claim().isNone()
                && (claim().appliance().equals(name) || !isOpen())
                && state.conflict().isEmpty()
                && state.openOperation().isEmpty()
                && memory.operation().isEmpty();
    }

    /** Whether it renews its lease alone after an override, while the voters may still rely on that lease. */
    boolean overridesLease() {
        return state.overridden().isPresent()
                && claim().appliance().equals(name)
                && definition().filter(LeaseRules::binds).isPresent()
                && !LeaseRules.isBound(state);
    }

    /** It may have forgotten what it acknowledged. */
    boolean abstains() {
        return stored.abstains();
    }

    /** Something is open that only an operator can end. */
    boolean needsOperator() {
        return waits().isPresent();
    }

    Optional<Wait> waits() {
        boolean stuck = state.openOperation()
                .map(id -> sagaState(id).ended())
                .flatMap(ended -> ended)
                .filter(e -> e.outcome() == SagaEvent.Outcome.NEEDS_ATTENTION)
                .isPresent();
        boolean alone = standing() == Standing.UNCONFIRMED
                && memory.liveness().heartbeats().values().stream()
                        .anyMatch(beat ->
                                !GroupRules.hasNothingAlone(state.definition().orElseThrow(), beat));
        // a volume that met an offer of which the lost journal knows nothing
        boolean forgot = standing() == Standing.UNCONFIRMED
                && state.abstained().isPresent()
                && !memory.resume().lastFailure().isEmpty();
        Map<Wait, Boolean> causes = Map.of(
                Wait.FAILED_ROLLBACK, stuck,
                Wait.LOST_JOURNAL, forgot,
                Wait.SPLIT_BRAIN, alone,
                Wait.CONFLICTING_CLAIMS, state.conflict().isPresent(),
                Wait.UNDECIDED_HANDOVER, memory.giver().undecided().isPresent());
        return Stream.of(Wait.values())
                .filter(cause -> causes.getOrDefault(cause, false))
                .findFirst();
    }

    // --- what befalls its appliance

    void powerCut() {
        hands.powerCut();
        side.powerCut();
        ailments.onStopped();
        passUntil = 0;
        gated = false;
    }

    void losesJournal() {
        stored = GroupState.EMPTY;
        failedUnder = Optional.empty();
        sagaLogs.clear();
        group.changed();
    }

    void agentGone() {
        hands.agentGone();
        if (storing && world.chance(0.5)) {
            // it was on its way to the disk, and got there
            reachDisk(unstored);
        }
        for (Saga saga : sagas.values()) {
            saga.killed();
        }
    }

    private List<GroupEvent> unstored = List.of();
    /** How often a word of the holder was expected anew. */
    private long words;

    void cutApartFrom(Part other) {
        apartFrom = Optional.of(other);
    }

    private void claimed() {
        apartFrom
                .filter(other -> other.node.power && !group.isOutvoted(this, other))
                .ifPresent(other -> group.excuse(name + " and " + other.name + " are cut apart on every channel"));
        apartFrom = Optional.empty();
    }

    void agentStarts() {
        hears.clear();
        drills.agentStarts();
        storing = false;
        unstored = List.of();
        inbox.clear();
        sagas.clear();
        wishes.clear();
        then.clear();
        replication.agentStarts();
        me = member(world.freshId() + ":");
        state = stored;
        memory = Memory.fresh(node.nanos());
        tellHolding();
        take(new Input.JournalRead());
        node.laterAnyway(world.dice(1_000), this::tick);
    }

    void thawed() {
        pump();
        sagas.values().forEach(Saga::pump);
    }

    private void tick() {
        take(new Input.Tick());
        replication.tick();
        if (world.sick && node.answers() && !storing && state.definition().isPresent()) {
            Advice.checked(world.core, me, state, memory, moment())
                    .filter(request -> request instanceof OperatorRequest.Planned
                            && (!world.automatic || !state.autoStopped().isEmpty()))
                    .ifPresent(this::types);
        }
        if (world.probes && isServing() && (!world.sick || (isMounted() && !ailments.failsClients()))) {
            saga(state.servingSaga().orElseThrow()).look();
        }
        if (state.definition().flatMap(GroupDefinition::drills).isPresent()) {
            drills.tick(new GroupViews.Known(
                    state, standing(), memory.replicas().states(), List.of(), List.of(), Optional.empty(), ""));
        }
        node.laterAnyway(1_000, this::tick);
    }

    // --- its member of the group

    void take(Input input) {
        if (node.hasAgent()) {
            inbox.add(input);
            pump();
        }
    }

    private void pump() {
        while (node.answers() && !storing && !inbox.isEmpty()) {
            Input input = inbox.poll();
            if (input instanceof Input.Received heard) {
                hears(heard.message().from());
            }
            Moment now = moment();
            Decision decision = world.core.member(me, state, memory, now, input);
            if (input instanceof Input.Assessed assessed) {
                Advice.checkPrediction(
                        other -> world.core.member(me, state, memory, now, other), memory, assessed, decision);
            }
            memory = decision.memory();
            if (decision.events().isEmpty()) {
                decision.effects().forEach(this::carryOut);
            } else {
                store(decision);
            }
        }
    }

    private Moment moment() {
        return new Moment(node.wall(), node.nanos(), world.freshId(), node.seen(), node.storable());
    }

    private void store(Decision decision) {
        storing = true;
        unstored = decision.events();
        checkTie(unstored);
        if (!world.core.storesFirst()) {
            decision.effects().forEach(this::carryOut);
        }
        node.later(1 + world.dice(world.chance(0.02) ? 800 : 8), () -> {
            if (!node.stores()) {
                journalFails(decision);
                return;
            }
            storing = false;
            reachDisk(decision.events());
            for (GroupEvent event : decision.events()) {
                state = state.apply(event);
                if (event instanceof GroupEvent.Defined e) {
                    group.defined(this, e.definition());
                }
                if (event instanceof GroupEvent.ClaimKnown e
                        && e.claim().appliance().equals(name)) {
                    claimed();
                }
                if (event instanceof GroupEvent.Overridden) {
                    group.excuse("override on " + name); // in effect only now
                }
                if (!(event instanceof GroupEvent.FellSilent)) {
                    world.tell(name + " knows" + group.of() + ": " + brief(event));
                }
            }
            if (world.core.storesFirst()) {
                decision.effects().forEach(this::carryOut);
            }
            pump();
        });
    }

    private void reachDisk(List<GroupEvent> events) {
        for (GroupEvent event : events) {
            stored = stored.apply(event);
            if (event instanceof GroupEvent.Defined) {
                group.changed();
            }
        }
    }

    /** Nothing is done of what was decided; what of it is stored all the same the journal says when it is read again. */
    private void journalFails(Decision lost) {
        List<GroupEvent> events = lost.events();
        world.tell(name + " cannot store" + group.of() + ": "
                + events.stream().map(Part::brief).toList());
        if (world.chance(0.3)) {
            reachDisk(events);
        }
        unstored = List.of();
        state = stored;
        node.later(200 + world.dice(2_000), () -> {
            storing = false;
            lost.repliesIfLost(me.group()).forEach(this::carryOut);
            inbox.addFirst(new Input.JournalRead());
            pump();
        });
    }

    /** I1: two claims of one generation are an operator's to choose from. */
    private void checkTie(List<GroupEvent> events) {
        GroupState next = state;
        for (GroupEvent event : events) {
            if (event instanceof GroupEvent.ClaimKnown e && e.claim().conflictsWith(next.claim())) {
                throw new World.Violation("I1", name + " chooses by itself between claims of one generation");
            }
            next = next.apply(event);
        }
    }

    private static String brief(GroupEvent event) {
        return event instanceof GroupEvent.ClaimKnown e
                ? "claim " + e.claim().tag() + " (" + e.why() + ")"
                : event instanceof GroupEvent.Defined d
                        ? "definition " + d.definition().version() + " "
                                + d.definition().agreed()
                        : event.toString();
    }

    private void carryOut(MemberEffect act) {
        if (act instanceof MemberEffect.PublishStanding) {
            tellHolding();
            state.definition().ifPresent(known -> replication.take(new MirrorInput.Assigned(Assignment.of(state, me))));
        } else if (act instanceof MemberEffect.PeerMirrors a) {
            replication.take(new MirrorInput.PeerStates(a.peer(), a.states()));
        } else if (act instanceof MemberEffect.Send a) {
            send(a.to(), a.message());
        } else if (act instanceof MemberEffect.Reply a) {
            replied(a.requestId(), a.answer());
        } else if (act instanceof MemberEffect.Saga a) {
            order(a.saga(), a.order());
        } else if (act instanceof MemberEffect.Assess a) {
            new Proof(this).assess(a);
        } else if (act instanceof MemberEffect.ProbeReceiver a) {
            Proof proof = new Proof(this);
            proof.prove(group.on(a.appliance()), dossier -> {
                Part other = group.on(a.appliance());
                if (proof.isApart() && !LeaseRules.binds(a.group()) && !group.isToldOf(other, this)) {
                    // the design's word, not an operator's: a permit that ran out, and a proof of death
                    group.excuse(
                            name + " takes its permit back from " + a.appliance() + ", cut apart on every channel");
                }
                take(new Input.ReceiverProbed(a.permit(), Verdict.DEAD.isOf(dossier)));
            });
        } else if (act instanceof MemberEffect.ExpectHeartbeat a) {
            long mine = ++words;
            node.later(a.millis(), () -> {
                if (mine == words) {
                    take(new Input.HeartbeatMissed(a.appliance()));
                }
            });
        } else if (act instanceof MemberEffect.Probe a) {
            Instant began = node.wall();
            new Proof(this)
                    .prove(
                            group.on(a.appliance()),
                            dossier -> take(new Input.Probed(a.appliance(), Verdict.DEAD.isOf(dossier), began)));
        } else if (act instanceof MemberEffect.OpenTargets a) {
            node.later(
                    10 + world.dice(300),
                    () -> take(new Input.TargetsOpened(
                            a.offer(),
                            a.volumes().stream()
                                    .map(v -> new Target(
                                            v.name(), name, v.port(), a.offer().tag()))
                                    .toList(),
                            group.hasVolume() ? group.mirror.offer(this, a.offer()) : "")));
        } else if (act instanceof MemberEffect.CheckHealth a && world.sick) {
            ailments.check(a, () -> {});
        } else if (act instanceof MemberEffect.InspectMounts a && world.sick) {
            ailments.check(a.health(), () -> take(new Input.MountsInspected(a.requestId(), List.of())));
        } else if (act instanceof MemberEffect.InspectMounts a) {
            node.later(1 + world.dice(200), () -> take(new Input.MountsInspected(a.requestId(), List.of())));
        } else if (act instanceof MemberEffect.AskClaims a) {
            askClaims(a);
        } else if (act instanceof MemberEffect.SayHello) {
            // no dice: the schedules that are found stay what they were
            node.later(
                    HELLO,
                    () -> group.parts()
                            .filter(other -> other != this && hellosReach(other))
                            .forEach(other -> take(new Input.Hello(other.name, other.state.claim()))));
        } else if (act instanceof MemberEffect.ReadSaga a) {
            take(new Input.SagaRead(a.requestId(), a.request(), a.saga(), sagaState(a.saga())));
        } else if (act instanceof MemberEffect.PassUntil a) {
            node.later(2 + world.dice(40), () -> {
                long left = node.millisUntil(a.nanos());
                passUntil = left > 0 ? world.now() + left : passUntil;
                hands.leaseRenewed();
            });
        } else if (act instanceof MemberEffect.WakeIn a) {
            node.later(a.millis(), () -> take(new Input.Wake()));
        } else if (act instanceof MemberEffect.Fence a) {
            fence(a);
        } else if (act instanceof MemberEffect.DropMirror a) {
            replication.take(new MirrorInput.Drop(a.volume(), a.link()));
        } else if (act instanceof MemberEffect.AcceptLoss a) {
            if (a.accepted()) {
                mayDiscard.add(state.claim());
            }
            replication.take(new MirrorInput.AcceptLoss(a.accepted()));
        } else if (act instanceof MemberEffect.SetMirroring a) {
            Consumer<String> answer = error -> node.later(5 + world.dice(40), () -> {
                if (!error.isEmpty()) {
                    then.remove(a.requestId());
                }
                then(a.requestId());
            });
            if (a.enabled()) {
                answer.accept("");
            } else {
                group.mirror.end(this, answer);
            }
        } else if (act instanceof MemberEffect.ReleaseWrites a) {
            replication.take(new MirrorInput.Release(a.volume(), a.link(), a.discardable()));
        }
    }

    /** A device is sometimes slow, and sometimes fails. An administrator switches the appliance on again later. */
    private void fence(MemberEffect.Fence a) {
        node.later(world.mishap(0.2) ? world.dice(15_000) : 100 + world.dice(1_500), () -> {
            boolean off = !world.mishap(0.1);
            if (off) {
                Node victim = world.node(a.appliance());
                victim.powerCut();
                world.later(5_000 + world.dice(20_000), victim::powerOn);
            }
            take(new Input.Fenced(a.requestId(), a.appliance(), off, ""));
        });
    }

    /** What must hold whenever an automatic failover makes its claim. */
    private void checkAutomatic(SagaRequest.Open failover) {
        GroupDefinition known = state.definition().orElseThrow();
        AutoFailover setting = known.autoFailover().orElseThrow();
        if (known.maintenance().contains(name)
                || known.maintenance().contains(failover.plan().from())) {
            throw new World.Violation("maintenance", name + " fails over automatically during maintenance");
        }
        if (setting.suspended() || failedUnder.equals(Optional.of(setting.since()))) {
            throw new World.Violation("stop", name + " fails over automatically after it should have stopped");
        }
        world.automaticFailovers++;
    }

    private void tellHolding() {
        if (world.whole) {
            node.backups.holds(this, world.core.held(state, me), state.claim());
        }
    }

    private void send(String to, GroupMessage sent) {
        group.votes.onSent(sent);
        Part other = group.on(to);
        GroupMessage message = sent instanceof Beat beat && world.isBeforeUpgrade()
                ? VoteDefects.copy(beat, beat.mirrors(), Optional.empty())
                : sent;
        world.carry(node, other.node, () -> other.take(new Input.Received(message)));
    }

    private boolean hellosReach(Part other) {
        return other.node.answers() && world.network.bothWays(Network.LAN, number, other.number);
    }

    private void askClaims(MemberEffect.AskClaims a) {
        node.later(300 + world.dice(700), () -> {
            Map<String, sfo.protocol.peer.Hello.GroupClaim> said = new HashMap<>();
            for (String member : a.members()) {
                Part other = group.on(member);
                if (hellosReach(other)) {
                    said.put(
                            member,
                            new sfo.protocol.peer.Hello.GroupClaim(
                                    group.name(),
                                    other.state.version(),
                                    other.state.claim(),
                                    other.standing() == Standing.HOLDS));
                } else {
                    group.excuse("resume on " + name + ", whatever silent " + other.name + " serves or knows");
                }
            }
            take(new Input.PeerClaims(a.requestId(), said));
        });
    }

    // --- operators

    /** What {@code sfo status} is made from. */
    GroupViews.Known status() {
        return MemberStatus.known(
                me,
                state,
                memory,
                moment(),
                state.openOperation().or(state::servingSaga).map(this::sagaState));
    }

    CompletableFuture<Answer> ask(OperatorRequest request) {
        String id = world.freshId();
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        wishes.put(id, request);
        awaited.put(id, answer);
        take(new Input.Request(id, request));
        return answer;
    }

    void types(OperatorRequest wish) {
        types(wish, () -> {});
    }

    /** @param next what the command goes on with when it is answered */
    private void types(OperatorRequest wish, Runnable next) {
        if (node.answers() && !node.storable()) {
            world.tell(name + " refuses " + wish.word() + group.of() + ": its disk takes nothing");
        } else if (node.answers()) {
            String id = world.freshId();
            wishes.put(id, wish);
            then.put(id, next);
            world.tell("operator on " + name + ": " + wish.word() + group.of() + words(wish));
            take(new Input.Request(id, wish));
        }
    }

    /** As the agent does it: the mirror ends before its other side changes, and begins anew with whoever that is then. */
    void changesMembers(Requests.MembersChange c) {
        if (!group.hasVolume()
                || (group.definition().members().size() > 2
                        && !c.out().equals(state.definition().flatMap(d -> d.standbyOf(name))))) {
            types(change(c));
            return;
        }
        wantsMirror(false, () -> types(change(c), () -> wantsMirror(true, () -> {})));
    }

    private OperatorRequest change(Requests.MembersChange c) {
        return new OperatorRequest.Change(
                d -> DefinitionRules.withMembers(d, c, name), "changed", Node.ROOT, c.override());
    }

    private void wantsMirror(boolean wanted, Runnable next) {
        String id = world.freshId();
        then.put(id, next);
        take(new Input.MirrorRequest(id, group.definition().volumes().get(0), wanted));
    }

    private void then(String wish) {
        Optional.ofNullable(then.remove(wish)).ifPresent(Runnable::run);
    }

    boolean mirrors() {
        return state.unmirrored().isEmpty();
    }

    private static String words(OperatorRequest wish) {
        return wish instanceof OperatorRequest.Change c && c.override().isPresent()
                ? " --override"
                : wish instanceof OperatorRequest.Failover f
                        ? (f.request().acceptLoss() ? " --accept-loss" : "")
                                + (f.request().override().isPresent() ? " --override" : "")
                        : wish instanceof OperatorRequest.Undo u && u.request().acceptLoss() ? " --accept-loss" : "";
    }

    /** In the end nobody sits before a command that says nothing. */
    void checkAnswered() {
        if (!then.isEmpty()) {
            String words = then.keySet().stream()
                    .map(id -> Optional.ofNullable(wishes.get(id))
                            .map(OperatorRequest::word)
                            .orElse("a wish for a mirror"))
                    .collect(Collectors.joining(", "));
            throw new World.Violation("I7", name + " never answered " + words + group.of());
        }
    }

    private void replied(String id, Answer answer) {
        OperatorRequest wish = wishes.remove(id);
        Optional.ofNullable(awaited.remove(id)).ifPresent(reply -> reply.complete(answer));
        if (world.automatic && wish == null && answer.text().startsWith("the operation failed and was rolled back")) {
            failedUnder =
                    state.definition().flatMap(GroupDefinition::autoFailover).map(AutoFailover::since);
        }
        // one that clients may have written to keeps it, and says so by another code
        if (wish instanceof OperatorRequest.Failover
                && answer.exit() == ExitCode.ROLLED_BACK
                && claim().appliance().equals(name)) {
            throw new World.Violation("I2", name + " rolled its failover back, and keeps the claim");
        }
        if (answer.text().contains("another claim came first: " + claim().tag())
                && claim().appliance().equals(name)) {
            throw new World.Violation("I2", name + " was outrun by itself: " + claim().tag());
        }
        world.tell(name + " answers " + (wish == null ? "" : wish.word()) + group.of() + ": " + answer.exit() + " "
                + answer.text()
                + answer.reasons().stream().map(r -> " " + r.code()).reduce("", String::concat));
        if (wish == null) {
            then.remove(id); // for a mirror: a command does not go on without that
        }
        then(id);
    }

    // --- sagas

    SagaState sagaState(String id) {
        return saga(id).state();
    }

    private Saga saga(String id) {
        return sagas.computeIfAbsent(
                id, name -> new Saga(this, name, sagaLogs.computeIfAbsent(name, n -> new ArrayList<>())));
    }

    /** As the member's actor does after a probe. */
    void served(String id, SagaState saga) {
        if (memory.operation().isEmpty()) {
            take(new Input.SagaServes(id, saga));
        }
    }

    /** Whether {@code prober} would find this appliance on the addresses that it knows. */
    boolean isOpenFor(Part prober) {
        return isOpen()
                && prober.definition()
                        .map(known -> hands.hasAddressOf(known.interfaces().get(0)))
                        .orElse(true);
    }

    List<SagaEvent> sagaLog(String id) {
        return sagaLogs.getOrDefault(id, List.of());
    }

    private void order(String id, SagaRequest order) {
        if (order instanceof SagaRequest.Open o) {
            takesOver = o.kind() == SagaEvent.Kind.FAILOVER;
            if (takesOver
                    && memory.operation().orElseThrow().request() instanceof OperatorRequest.Failover failover
                    && failover.request().override().isEmpty()) {
                group.votes.onElected(state.definition().orElseThrow(), o.claim());
            }
            if (takesOver && o.by().user().equals(AutomaticFailover.OPERATOR)) {
                checkAutomatic(o);
            }
            if (o.kind() != SagaEvent.Kind.HAND_OVER) {
                // who resumes on an operator's word does not know what a silent one has
                lossPutUpWith = takesOver
                        ? puttingUpWithLoss()
                        : o.by().uid() == 0 && o.by().user().equals("root");
                // An accepted loss stays accepted if the failover is interrupted and then resumed.
                lossPutUpWith |= world.spares && lossAcceptedUnder.equals(o.claim());
                lossAcceptedUnder = lossPutUpWith ? o.claim() : lossAcceptedUnder;
            }
            saga(id).open(o, node.boot(), node.wall());
        } else if (order instanceof SagaRequest.MayOpen longer) {
            saga(id).mayOpen(longer.until());
        } else if (order instanceof SagaRequest.Wake) {
            saga(id);
        } else if (order instanceof SagaRequest.Repair repair) {
            ailments.repair(id, saga(id), repair);
        } else if (order instanceof SagaRequest.Adjust a) {
            saga(id).adjust(a);
        } else if (order instanceof SagaInput input) {
            if (input instanceof SagaInput.Undo undo) {
                if (state.definition().orElseThrow().maintenance().contains(undo.to())) {
                    throw new World.Violation(
                            "maintenance", name + " hands over to " + undo.to() + ", which is in maintenance");
                }
                lossPutUpWith = puttingUpWithLoss();
            }
            boolean releases = input instanceof SagaInput.Undo || input instanceof SagaInput.Release;
            if (releases
                    && memory.operation().map(Operation::request).orElse(null)
                            instanceof OperatorRequest.Planned move) {
                if (move.by().user().equals(AutomaticFailover.OPERATOR)) {
                    world.automaticHandovers++;
                } else {
                    world.manualMoves++;
                }
            }
            saga(id).take(input);
        }
    }

    private boolean puttingUpWithLoss() {
        Optional<OperatorRequest> what = memory.operation().map(o -> o.request());
        return what.filter(w -> (w instanceof OperatorRequest.Failover f
                                && (f.request().acceptLoss()
                                        || f.request().override().isPresent()))
                        || (w instanceof OperatorRequest.Undo u && u.request().acceptLoss()))
                .isPresent();
    }

    boolean usesVote() {
        return state.replicas().enforced();
    }

    /** As the adapter reports it, which shows a failed disk or daemon. */
    MirrorState mirrorState() {
        MirrorState own = side.state(group.name(), Group.VOLUME);
        boolean failed =
                isPrimary() ? ailments.has(Fault.Kind.DAEMON) : ailments.has(Fault.Kind.DISK) && side.sync != Sync.SOLO;
        boolean complete = (side.peerComplete && side.sync == Sync.LOST)
                || (failed && side.sync == (isPrimary() ? Sync.REPLICATING : Sync.CLEAN));
        MirrorState shown = failed
                ? new MirrorState(
                                own.group(),
                                own.volume(),
                                own.role(),
                                own.claim(),
                                Sync.FAILED,
                                own.since(),
                                0,
                                own.link(),
                                "")
                        .withHold(own.hold().orElseThrow())
                : own;
        return shown.withCopies(new OtherCopies(complete, false, List.of()));
    }

    boolean isPrimary() {
        return side.role == Role.PRIMARY;
    }
}
