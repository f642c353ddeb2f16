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
import sfo.agent.rules.member.tiebreaker.TokenState;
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
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Target;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** One appliance's journal, agent state and host state for one group. The appliance need not be a member. */
final class Participant {
    /**
     * The longest gap between a peer's messages that still counts as steady contact, in milliseconds. It is shorter
     * than the silence timeout.
     */
    private static final long MAX_GAP = 2_500;

    /** How long contact must last to count as steady, in milliseconds. Longer than a vote or a relayed report takes. */
    private static final long STEADY_AFTER = 12_000;

    /** The round-trip time of a hello, in milliseconds. */
    private static final long HELLO_DELAY = 300;

    /** The times of the first and the latest message in the current period of unbroken contact with a peer. */
    private record Heard(long since, long last) {}

    final Group group;
    final Node node;
    final World world;
    final int number;
    final String name;
    final VolumeCopy copy = new VolumeCopy();
    final Host host;
    final Replication replication;
    final HealthFaults faults;
    final Progress progress;
    final Contact contact;
    private final Drills drills;

    /** The state in the journal. */
    private GroupState stored = GroupState.EMPTY;

    private final Map<String, List<SagaEvent>> sagaLogs = new HashMap<>();

    // State that is lost when the agent stops.
    private Member me;
    private GroupState state = GroupState.EMPTY;
    private Memory memory = Memory.fresh(0);
    private final Deque<Input> inbox = new ArrayDeque<>();
    private final Map<String, Heard> hears = new HashMap<>();
    private boolean storing;
    private final Map<String, Saga> sagas = new TreeMap<>();
    private final Map<String, OperatorRequest> requests = new HashMap<>();
    /** The continuation to run when a request is answered, by request ID. */
    private final Map<String, Runnable> continuations = new HashMap<>();

    private final Map<String, CompletableFuture<Answer>> awaited = new HashMap<>();
    /** The peer that this appliance wrongly judged dead because of a complete partition, in a group without a lease. */
    private Optional<Participant> apartFrom = Optional.empty();
    /** Whether the operator accepted data loss for the last operation started here. */
    private boolean lossAccepted;

    /** The claims under which an operator agreed to discard the diverged writes of a replica. */
    private final Set<Claim> mayDiscard = new HashSet<>();

    private Claim lossAcceptedUnder = Claim.NONE;
    private boolean takesOver;
    /**
     * The timestamp of the auto-failover setting that was in force when an automatic failover was rolled back on this
     * appliance; empty if none was.
     */
    private Optional<Instant> failedUnder = Optional.empty();
    /** Whether the lease filter is installed. It passes frames until {@link #passUntil}. */
    boolean gated;

    private long passUntil;
    private long renewals;

    Participant(Group group, Node node) {
        this.group = group;
        this.node = node;
        this.world = node.world;
        this.number = node.number;
        this.name = node.name;
        this.host = new Host(this);
        this.replication = new Replication(this);
        this.faults = new HealthFaults(this);
        this.progress = new Progress(this);
        this.contact = new Contact(this);
        this.drills = new Drills(this);
        this.me = member("");
        if (world.spares) {
            copy.since = Optional.of(world.wall()); // The backing of this copy was created together with the volume.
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

    // --- state

    boolean isOpen() {
        return node.power && host.isOpen() && passes() && !contact.paused;
    }

    /**
     * Whether the lease filter lets traffic through: true if there is no lease or it has not expired. The kernel
     * enforces this even without an agent.
     */
    boolean passes() {
        return !gated || world.now() < passUntil;
    }

    /**
     * Whether the lease has expired and no client can reach the volumes. Before a start has installed the lease filter, that
     * holds only while the interface is down.
     */
    boolean isShutOut() {
        return gated
                ? !passes()
                : world.now() >= passUntil
                        && !host.isOpen()
                        && sagas.values().stream().anyMatch(Saga::awaitsLeaseFilter);
    }

    void checkContact() {
        contact.check(storing);
    }

    /** Whether the agent knows that its mirror is up to date. */
    boolean isKnownToMirror() {
        return memory.replicas().states().stream().anyMatch(mirror -> mirror.sync() == Sync.REPLICATING);
    }

    boolean isAdjusting() {
        return sagas.values().stream().anyMatch(Saga::isAdjusting);
    }

    /**
     * Whether the appliance votes. True for every member, even after a journal loss, and for any other appliance whose
     * own definition lists it as a voter.
     */
    boolean isVoter() {
        return group.isMember(this)
                || definition().filter(d -> d.hasVoter(name)).isPresent();
    }

    /** The definition in its journal. */
    Optional<GroupDefinition> definition() {
        return stored.definition();
    }

    boolean isMounted() {
        return host.isMounted();
    }

    ReplicaRecord replicaRecord() {
        return stored.replicas();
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

    boolean lossAccepted() {
        return lossAccepted;
    }

    /** Whether its latest saga is a failover. */
    boolean takesOver() {
        return takesOver;
    }

    /** Whether it has judged {@code other} dead and has had no response since. */
    boolean considersDead(Participant other) {
        Instant death = stored.deaths().get(other.name);
        return death != null
                && lastSign(other.name)
                        .map(PeerResponse::at)
                        .filter(death::isBefore)
                        .isEmpty();
    }

    /** Whether a failover has passed its liveness check and is waiting only for the previous lease to expire. */
    boolean awaitsLease() {
        return node.hasAgent()
                && memory.operation()
                        .filter(operation -> operation.stage() instanceof FailoverState.AwaitingLease)
                        .isPresent();
    }

    /** The appliance's last response on any channel. */
    Optional<PeerResponse> lastSign(String appliance) {
        return PeerResponse.last(Stream.of(
                        memory.liveness().responses().get(appliance),
                        node.seen().get(appliance))
                .flatMap(Stream::ofNullable));
    }

    /** The evidence about the appliance that other members have relayed. */
    List<EvidenceView> told(String appliance) {
        Optional<PeerResponse> told =
                Optional.ofNullable(memory.liveness().relayed().get(appliance));
        return LivenessRules.withTold(List.of(), told, lastSign(appliance), node.nanos());
    }

    /**
     * Whether this appliance has had unbroken contact with {@code other} for so long that no pending decision predates
     * the contact.
     */
    boolean hearsSteadily(Participant other) {
        Heard heard = hears.get(other.name);
        return node.answers()
                && heard != null
                && world.now() - heard.last < MAX_GAP
                && heard.last - heard.since > STEADY_AFTER;
    }

    private void hears(String from) {
        Heard before = hears.get(from);
        long since = before != null && world.now() - before.last < MAX_GAP ? before.since : world.now();
        hears.put(from, new Heard(since, world.now()));
    }

    /**
     * Whether this appliance has settled. All voters must share its claim and definition, and it must be idle. It may
     * be serving only if it owns the claim.
     */
    boolean agrees() {
        return group.participants()
                        .filter(Participant::isVoter)
                        .allMatch(
                                p -> p.claim().equals(claim()) && p.definition().equals(definition()))
                && !claim().isNone()
                && (claim().appliance().equals(name) || !isOpen())
                && state.conflict().isEmpty()
                && state.openOperation().isEmpty()
                && memory.operation().isEmpty();
    }

    /**
     * Whether an override lets this appliance serve without a majority, while the voters may still rely on its lease.
     */
    boolean overridesLease() {
        return state.overridden().isPresent()
                && claim().appliance().equals(name)
                && definition().filter(LeaseRules::binds).isPresent()
                && !LeaseRules.isBound(state);
    }

    /** Whether it abstains because it may have lost the record of its votes. */
    boolean abstains() {
        return stored.abstains();
    }

    /** The rest of the pause after a failed resume. */
    long millisUntilRetry() {
        return Math.max(0, node.millisUntil(memory.resume().retryAt()));
    }

    boolean needsOperator() {
        return waits().isPresent();
    }

    Optional<WaitReason> waits() {
        boolean stuck = state.openOperation()
                .map(id -> sagaState(id).ended())
                .flatMap(ended -> ended)
                .filter(e -> e.outcome() == SagaEvent.Outcome.NEEDS_ATTENTION)
                .isPresent();
        boolean alone = standing() == Standing.UNCONFIRMED
                && memory.liveness().heartbeats().values().stream()
                        .anyMatch(beat ->
                                !GroupRules.hasNothingAlone(state.definition().orElseThrow(), beat));
        // The resume fails because the volume records a claim that was lost with the journal.
        boolean lostJournal = standing() == Standing.UNCONFIRMED
                && state.abstained().isPresent()
                && !memory.resume().lastFailure().isEmpty();
        Map<WaitReason, Boolean> causes = Map.of(
                WaitReason.FAILED_ROLLBACK,
                stuck,
                WaitReason.LOST_JOURNAL,
                lostJournal,
                WaitReason.SPLIT_BRAIN,
                alone,
                WaitReason.OUTDATED_COPY,
                standing() == Standing.UNCONFIRMED
                        && !memory.progress()
                                .outdated(memory.replicas().states())
                                .isEmpty(),
                WaitReason.CONFLICTING_CLAIMS,
                state.conflict().isPresent(),
                WaitReason.UNDECIDED_HANDOVER,
                memory.giver().undecided().isPresent());
        return Stream.of(WaitReason.values())
                .filter(cause -> causes.getOrDefault(cause, false))
                .findFirst();
    }

    // --- faults and restarts

    void powerCut() {
        host.powerCut();
        copy.powerCut();
        faults.onStopped();
        contact.powerCut();
        passUntil = 0;
        gated = false;
    }

    void loseJournal() {
        stored = GroupState.EMPTY;
        failedUnder = Optional.empty();
        sagaLogs.clear();
        group.changes.forget();
        group.changed();
    }

    /** A copy of what the journal stores. */
    record Journal(GroupState state, Map<String, List<SagaEvent>> sagas) {}

    Journal journal() {
        Map<String, List<SagaEvent>> logs = new HashMap<>();
        sagaLogs.forEach((id, log) -> logs.put(id, List.copyOf(log)));
        return new Journal(stored, logs);
    }

    void restore(Journal backup) {
        loseJournal();
        stored = backup.state();
        backup.sagas().forEach((id, log) -> sagaLogs.put(id, new ArrayList<>(log)));
        group.changed();
    }

    void agentGone() {
        host.agentGone();
        world.share.onAgentGone(this);
        if (storing && world.chance(0.5)) {
            // The write in progress reached the disk.
            reachDisk(unstored);
        }
        for (Saga saga : sagas.values()) {
            saga.killed();
        }
    }

    private List<GroupEvent> unstored = List.of();
    /** Identifies the current heartbeat timer, so that earlier ones are ignored. */
    private long heartbeatTimer;

    void cutApartFrom(Participant other) {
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
        contact.agentStarts();
        storing = false;
        unstored = List.of();
        inbox.clear();
        sagas.clear();
        requests.clear();
        continuations.clear();
        replication.agentStarts();
        me = member(world.freshId() + ":");
        state = stored;
        memory = Memory.fresh(progress.file, contact.file, node.nanos());
        updateBackups();
        take(new Input.JournalRead());
        node.laterEvenIfFrozen(world.randomInt(1_000), this::tick);
    }

    void thawed() {
        pump();
        sagas.values().forEach(Saga::pump);
    }

    private void tick() {
        take(new Input.Tick());
        replication.tick();
        if (world.healthFaults
                && node.answers()
                && !storing
                && state.definition().isPresent()) {
            Advice.checked(world.rules, me, state, memory, moment())
                    .filter(request -> request instanceof OperatorRequest.Planned
                            && (!world.automatic || !state.autoStopped().isEmpty()))
                    .ifPresent(this::submit);
        }
        if (world.probes && isServing() && (!world.healthFaults || (isMounted() && !faults.failsClients()))) {
            saga(state.servingSaga().orElseThrow()).probe();
        }
        if (state.definition().flatMap(GroupDefinition::drills).isPresent()) {
            drills.tick(new GroupViews.Known(
                    state,
                    standing(),
                    memory.replicas().states(),
                    List.of(),
                    List.of(),
                    Optional.empty(),
                    "",
                    Map.of(),
                    List.of(),
                    Map.of(),
                    List.of()));
        }
        node.laterEvenIfFrozen(1_000, this::tick);
    }

    // --- the member actor

    void take(Input input) {
        if (node.hasAgent()) {
            inbox.add(input);
            pump();
        }
    }

    private void pump() {
        while (node.answers() && !storing && !inbox.isEmpty()) {
            Input input = inbox.poll();
            Moment now = Contact.isAnswer(input) ? moment(name + world.steps) : moment();
            Decision decision = world.rules.member(me, state, memory, now, input);
            if (input instanceof Input.Assessed assessed) {
                Advice.checkPrediction(
                        other -> world.rules.member(me, state, memory, now, other), memory, assessed, decision);
            }
            memory = decision.memory();
            if (input instanceof Input.Received heard && !isOvertaken(heard.message())) {
                hears(heard.message().from());
                group.restores.onHeard(this, heard.message().from());
            }
            if (decision.events().isEmpty()) {
                decision.effects().forEach(this::runEffect);
            } else {
                store(decision);
            }
        }
    }

    /** A heartbeat that arrives after a later one is ignored, and is no sign of steady contact. */
    private boolean isOvertaken(GroupMessage message) {
        Beat latest = memory.liveness().heartbeats().get(message.from());
        return message instanceof Beat beat && latest != null && !beat.mark().equals(latest.mark());
    }

    /** Whether this member could win the tie-breaker now. Lost heartbeats can spend a token. */
    boolean hasToken() {
        return memory.tiebreaker().state() == TokenState.ARMED;
    }

    private Moment moment() {
        return moment(world.freshId());
    }

    private Moment moment(String id) {
        return new Moment(node.wall(), node.nanos(), id, node.seen(), node.storable(), node.stopping);
    }

    private void store(Decision decision) {
        storing = true;
        unstored = decision.events();
        if (unstored.stream().anyMatch(GroupEvent.Overridden.class::isInstance)) {
            contact.onOverride();
        }
        checkTie(unstored);
        if (!world.rules.storesFirst()) {
            decision.effects().forEach(this::runEffect);
        }
        node.later(1 + world.randomInt(world.chance(0.02) ? 800 : 8), () -> {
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
                    group.excuse("override on " + name); // An override takes effect once it is stored.
                }
                if (!(event instanceof GroupEvent.FellSilent)) {
                    world.log(name + " knows" + group.label() + ": " + brief(event));
                }
            }
            if (world.rules.storesFirst()) {
                decision.effects().forEach(this::runEffect);
            }
            pump();
        });
    }

    private void reachDisk(List<GroupEvent> events) {
        for (GroupEvent event : events) {
            Optional<GroupDefinition> before = stored.definition();
            stored = stored.apply(event);
            if (event instanceof GroupEvent.Defined e) {
                group.changes.onStored(name, before, e.definition());
                group.changed();
            }
        }
    }

    /**
     * Simulates a failed journal write. No effect runs, but the events may have reached the disk, so the journal is
     * read again.
     */
    private void journalFails(Decision lost) {
        List<GroupEvent> events = lost.events();
        world.log(name + " cannot store" + group.label() + ": "
                + events.stream().map(Participant::brief).toList());
        if (world.chance(0.3)) {
            reachDisk(events);
        }
        unstored = List.of();
        state = stored;
        node.later(200 + world.randomInt(2_000), () -> {
            storing = false;
            lost.repliesIfLost(me.group()).forEach(this::runEffect);
            inbox.addFirst(new Input.JournalRead());
            pump();
        });
    }

    /** I1: only an operator may choose between two claims of the same generation. */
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

    private void runEffect(MemberEffect effect) {
        switch (effect) {
            case MemberEffect.PublishStanding _ -> {
                updateBackups();
                state.definition()
                        .ifPresent(known ->
                                replication.take(new MirrorInput.Assigned(Assignment.of(state, me, node.stopping))));
            }
            case MemberEffect.PeerMirrors a -> replication.take(new MirrorInput.PeerStates(a.peer(), a.states()));
            case MemberEffect.Send a -> send(a.to(), a.message());
            case MemberEffect.Reply a -> replied(a.requestId(), a.answer());
            case MemberEffect.Saga a -> order(a.saga(), a.order());
            case MemberEffect.Assess a -> new SimulatedAssessor(this).assess(a);
            case MemberEffect.ProbeReceiver a -> {
                SimulatedAssessor assessor = new SimulatedAssessor(this);
                assessor.prove(group.on(a.appliance()), dossier -> {
                    Participant other = group.on(a.appliance());
                    if (assessor.isApart() && !LeaseRules.binds(a.group()) && !group.isRelayed(other, this)) {
                        // Excuse any violation: by design, the group is taken back without an operator once the permit
                        // has
                        // expired and the receiver appears dead.
                        group.excuse(
                                name + " takes its permit back from " + a.appliance() + ", cut apart on every channel");
                    }
                    take(new Input.ReceiverProbed(a.permit(), Verdict.DEAD.isOf(dossier)));
                });
            }
            case MemberEffect.ExpectHeartbeat a -> {
                long mine = ++heartbeatTimer;
                node.later(a.millis(), () -> {
                    if (mine == heartbeatTimer) {
                        take(new Input.HeartbeatMissed(a.appliance()));
                    }
                });
            }
            case MemberEffect.Probe a -> {
                Instant began = node.wall();
                new SimulatedAssessor(this)
                        .prove(
                                group.on(a.appliance()),
                                dossier -> take(new Input.Probed(a.appliance(), Verdict.DEAD.isOf(dossier), began)));
            }
            case MemberEffect.ExpectContact a -> contact.expect(a);
            case MemberEffect.ProbeContact a -> contact.probe(a);
            case MemberEffect.SetIsolation a -> contact.set(a);
            case MemberEffect.OpenTargets a ->
                node.later(
                        10 + world.randomInt(300),
                        () -> take(new Input.TargetsOpened(
                                a.offer(),
                                a.volumes().stream()
                                        .map(v -> new Target(
                                                v.name(),
                                                name,
                                                v.port(),
                                                a.offer().tag()))
                                        .toList(),
                                group.hasVolume() ? group.mirror.offer(this, a.offer()) : "")));
            case MemberEffect.CheckHealth a when world.healthFaults -> faults.check(a, () -> {});
            case MemberEffect.CheckHealth a
            when world.progress -> take(new Input.HealthChecked(a.term(), List.of(), progress.probe()));
            case MemberEffect.ReadProgress a -> progress.read(a);
            case MemberEffect.StoreProgress a -> progress.store(a);
            case MemberEffect.PublishCopies a -> progress.publish(a);
            case MemberEffect.InspectMounts a
            when world.healthFaults ->
                faults.check(a.health(), () -> take(new Input.MountsInspected(a.requestId(), List.of())));
            case MemberEffect.InspectMounts a ->
                node.later(1 + world.randomInt(200), () -> take(new Input.MountsInspected(a.requestId(), List.of())));
            case MemberEffect.AskClaims a -> askClaims(a);
            case MemberEffect.SayHello _ -> {
                // A fixed delay, because drawing a random number would change the schedules of recorded seeds.
                node.later(
                        HELLO_DELAY,
                        () -> group.participants()
                                .filter(other -> other != this && hellosReach(other))
                                .forEach(other -> take(new Input.Hello(other.name, other.state.claim()))));
            }
            case MemberEffect.ReadSaga a ->
                take(new Input.SagaRead(a.requestId(), a.request(), a.saga(), sagaState(a.saga())));
            case MemberEffect.PassUntil a -> {
                long mine = ++renewals;
                node.later(2 + world.randomInt(40), () -> {
                    if (mine != renewals && !state.extensions().isEmpty()) {
                        // Drop this renewal, because the real agent never applies an older renewal after a newer one.
                        return;
                    }
                    long left = node.millisUntil(a.nanos());
                    passUntil = left > 0 ? world.now() + left : passUntil;
                    if (!state.extensions().isEmpty()) {
                        passUntil = world.now() + left;
                        take(new Input.LeaseWritten(a.nanos()));
                    }
                    host.leaseRenewed();
                });
            }
            case MemberEffect.ReadyToStop _ -> node.onReadyToStop(this);
            case MemberEffect.EndLinks a -> replication.take(new MirrorInput.EndLinks(a.links()));
            case MemberEffect.WakeIn a -> node.later(a.millis(), () -> take(new Input.Wake()));
            case MemberEffect.Fence a -> fence(a);
            case MemberEffect.DropMirror a -> replication.take(new MirrorInput.Drop(a.volume(), a.link()));
            case MemberEffect.AcceptLoss a -> {
                if (a.accepted()) {
                    mayDiscard.add(state.claim());
                }
                replication.take(new MirrorInput.AcceptLoss(a.accepted()));
            }
            case MemberEffect.SetMirroring a -> {
                Consumer<String> answer = error -> node.later(5 + world.randomInt(40), () -> {
                    if (!error.isEmpty()) {
                        continuations.remove(a.requestId());
                    }
                    runContinuation(a.requestId());
                });
                if (a.enabled()) {
                    answer.accept("");
                } else {
                    group.mirror.end(this, answer);
                }
            }
            case MemberEffect.ReleaseWrites a ->
                replication.take(new MirrorInput.Release(a.volume(), a.link(), a.discardable()));
            default -> {
                if (world.tiebreaker) {
                    world.share.run(this, effect);
                }
            }
        }
    }

    /**
     * Simulates a fence device, which is sometimes slow and sometimes fails. The fenced appliance is powered on again
     * later, as if by an administrator.
     */
    private void fence(MemberEffect.Fence a) {
        node.later(world.mishap(0.2) ? world.randomInt(15_000) : 100 + world.randomInt(1_500), () -> {
            boolean off = !world.mishap(0.1);
            if (off) {
                Node victim = world.node(a.appliance());
                victim.powerCut();
                world.later(5_000 + world.randomInt(20_000), victim::powerOn);
            }
            take(new Input.Fenced(a.requestId(), a.appliance(), off, ""));
        });
    }

    /** Checks the conditions that must hold whenever an automatic failover makes its claim. */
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
        if (group.hasVolume() && !usesVote()) {
            throw new World.Violation("vote", name + " fails over automatically without the replica vote");
        }
        world.automaticFailovers++;
    }

    private void updateBackups() {
        if (world.backups) {
            node.backups.holds(this, world.rules.held(state, me), state.claim());
        }
    }

    private void send(String to, GroupMessage sent) {
        group.votes.onSent(sent);
        Participant other = group.on(to);
        GroupMessage message = sent instanceof Beat beat && world.omitsVote()
                ? Defects.copy(beat, beat.mirrors(), beat.heard(), Optional.empty())
                : sent;
        world.deliver(node, other.node, () -> other.take(new Input.Received(message)));
    }

    private boolean hellosReach(Participant other) {
        return other.node.answers() && world.network.bothWays(Network.LAN, number, other.number);
    }

    private void askClaims(MemberEffect.AskClaims a) {
        node.later(300 + world.randomInt(700), () -> {
            Map<String, sfo.protocol.peer.Hello.GroupClaim> claims = new HashMap<>();
            for (String member : a.members()) {
                Participant other = group.on(member);
                if (hellosReach(other)) {
                    claims.put(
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
            take(new Input.PeerClaims(a.requestId(), claims));
        });
    }

    // --- operators

    /** The data from which {@code sfo status} is rendered. */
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
        requests.put(id, request);
        awaited.put(id, answer);
        take(new Input.Request(id, request));
        return answer;
    }

    void submit(OperatorRequest request) {
        submit(request, () -> {});
    }

    /**
     * @param next runs when the request is answered */
    private void submit(OperatorRequest request, Runnable next) {
        if (node.answers() && !node.storable()) {
            world.log(name + " refuses " + request.word() + group.label() + ": its disk is not writable");
        } else if (node.answers()) {
            String id = world.freshId();
            requests.put(id, request);
            continuations.put(id, next);
            world.log("operator on " + name + ": " + request.word() + group.label() + flags(request));
            take(new Input.Request(id, request));
        }
    }

    /** Changes the members as the agent does: stops the mirror if the standby changes, and restarts it afterwards. */
    void changesMembers(Requests.MembersChange c) {
        if (!group.hasVolume()
                || (group.definition().members().size() > 2
                        && !c.out().equals(state.definition().flatMap(d -> d.standbyOf(name))))) {
            submit(change(c));
            return;
        }
        requestMirror(false, () -> submit(change(c), () -> requestMirror(true, () -> {})));
    }

    private OperatorRequest change(Requests.MembersChange c) {
        return new OperatorRequest.Change(
                d -> DefinitionRules.withMembers(d, c, name), "changed", Node.ROOT, c.override());
    }

    private void requestMirror(boolean wanted, Runnable next) {
        String id = world.freshId();
        continuations.put(id, next);
        take(new Input.MirrorRequest(id, group.definition().volumes().get(0), wanted));
    }

    private void runContinuation(String id) {
        Optional.ofNullable(continuations.remove(id)).ifPresent(Runnable::run);
    }

    boolean mirrors() {
        return state.unmirrored().isEmpty();
    }

    private static String flags(OperatorRequest request) {
        return request instanceof OperatorRequest.Change c && c.override().isPresent()
                ? " --override"
                : request instanceof OperatorRequest.Failover f
                        ? (f.request().acceptLoss() ? " --accept-loss" : "")
                                + (f.request().override().isPresent() ? " --override" : "")
                        : request instanceof OperatorRequest.Undo u
                                        && u.request().acceptLoss()
                                ? " --accept-loss"
                                : "";
    }

    /** Checks that every command has been answered by the end of the schedule. */
    void checkAnswered() {
        if (!continuations.isEmpty()) {
            String commands = continuations.keySet().stream()
                    .map(id -> Optional.ofNullable(requests.get(id))
                            .map(OperatorRequest::word)
                            .orElse("a mirror request"))
                    .collect(Collectors.joining(", "));
            throw new World.Violation("I7", name + " never answered " + commands + group.label());
        }
    }

    private void replied(String id, Answer answer) {
        OperatorRequest request = requests.remove(id);
        Optional.ofNullable(awaited.remove(id)).ifPresent(reply -> reply.complete(answer));
        if (request != null && AcknowledgedChanges.promises(request, answer)) {
            group.changes.onPromised(state.definition().orElseThrow());
        }
        if (world.automatic
                && request == null
                && answer.text().startsWith("the operation failed and was rolled back")) {
            failedUnder =
                    state.definition().flatMap(GroupDefinition::autoFailover).map(AutoFailover::since);
        }
        // ROLLED_BACK promises that the claim was given back. If clients may have written, the failover keeps its claim
        // and exits with a different code.
        if (request instanceof OperatorRequest.Failover
                && answer.exit() == ExitCode.ROLLED_BACK
                && claim().appliance().equals(name)) {
            throw new World.Violation("I2", name + " rolled its failover back, and keeps the claim");
        }
        if (answer.text().contains("another claim came first: " + claim().tag())
                && claim().appliance().equals(name)) {
            throw new World.Violation("I2", name + " was outrun by itself: " + claim().tag());
        }
        world.log(name + " answers " + (request == null ? "" : request.word()) + group.label() + ": " + answer.exit()
                + " "
                + answer.text()
                + answer.reasons().stream().map(r -> " " + r.code()).reduce("", String::concat));
        if (request == null) {
            continuations.remove(id); // A refused mirror request ends the command.
        }
        runContinuation(id);
    }

    // --- sagas

    SagaState sagaState(String id) {
        return saga(id).state();
    }

    private Saga saga(String id) {
        return sagas.computeIfAbsent(
                id, name -> new Saga(this, name, sagaLogs.computeIfAbsent(name, n -> new ArrayList<>())));
    }

    /** Reports the saga's state to the rules, as the member actor does after a probe. */
    void served(String id, SagaState saga) {
        if (memory.operation().isEmpty()) {
            take(new Input.SagaServes(id, saga));
        }
    }

    /** Whether this appliance answers on an address in {@code prober}'s copy of the definition. */
    boolean isOpenFor(Participant prober) {
        return isOpen()
                && prober.definition()
                        .map(known -> host.hasAddressOf(known.interfaces().get(0)))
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
            if (memory.operation().map(Operation::request).orElse(null) instanceof OperatorRequest.Resume resume
                    && resume.override().isPresent()) {
                contact.onOverride();
            }
            if (o.kind() != SagaEvent.Kind.HAND_OVER) {
                // A manual resume accepts the loss of whatever a silent peer has written.
                lossAccepted = takesOver
                        ? requestAcceptsLoss()
                        : o.by().uid() == 0 && o.by().user().equals("root");
                // An accepted loss stays accepted if the failover is interrupted and then resumed.
                lossAccepted |= world.spares && lossAcceptedUnder.equals(o.claim());
                lossAcceptedUnder = lossAccepted ? o.claim() : lossAcceptedUnder;
            }
            saga(id).open(o, node.boot(), node.wall());
        } else if (order instanceof SagaRequest.MayOpen longer) {
            saga(id).mayOpen(longer.until());
        } else if (order instanceof SagaRequest.Wake) {
            saga(id);
        } else if (order instanceof SagaRequest.Repair repair) {
            faults.repair(id, saga(id), repair);
        } else if (order instanceof SagaRequest.Adjust a) {
            saga(id).adjust(a);
        } else if (order instanceof SagaInput input) {
            if (input instanceof SagaInput.Undo undo) {
                if (state.definition().orElseThrow().maintenance().contains(undo.to())) {
                    throw new World.Violation(
                            "maintenance", name + " hands over to " + undo.to() + ", which is in maintenance");
                }
                lossAccepted = requestAcceptsLoss();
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

    private boolean requestAcceptsLoss() {
        Optional<OperatorRequest> what = memory.operation().map(o -> o.request());
        return what.filter(w -> (w instanceof OperatorRequest.Failover f
                                && (f.request().acceptLoss()
                                        || f.request().override().isPresent()))
                        || (w instanceof OperatorRequest.Undo u && u.request().acceptLoss()))
                .isPresent();
    }

    /** Whether it knows that no standby can be elected without accepting loss. */
    boolean mayWriteAlone() {
        return state.mayWriteAlone();
    }

    boolean usesVote() {
        return state.replicas().enforced();
    }

    /** The state as the adapter reports it, including a failed disk or daemon. */
    MirrorState mirrorState() {
        MirrorState own = copy.state(group.name(), Group.VOLUME);
        boolean failed =
                isPrimary() ? faults.has(Fault.Kind.DAEMON) : faults.has(Fault.Kind.DISK) && copy.sync != Sync.SOLO;
        boolean complete = (copy.peerComplete && copy.sync == Sync.LOST)
                || (failed && copy.sync == (isPrimary() ? Sync.REPLICATING : Sync.CLEAN));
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
        return copy.role == Role.PRIMARY;
    }

    boolean wasOverridden() {
        return state.overridden().isPresent();
    }
}
