package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import sfo.agent.failover.FailoverSaga.Told;
import sfo.agent.failover.Retry;
import sfo.agent.failover.WarmStandby;
import sfo.agent.group.isolation.IsolationKeeper;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.member.replication.Assignment;
import sfo.agent.rules.member.replication.BackingAuthority;
import sfo.agent.rules.member.serving.StandbyRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.config.load.Settings;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;

/**
 * The actor that represents this appliance in one group. {@link MemberRules} makes the decisions; this actor stores
 * each decision, and then has {@link EffectRunner} carry it out.
 */
public final class GroupMember extends EventSourcedBehavior<GroupMember.Command, GroupEvent, GroupState> {
    public sealed interface Command {}

    public record PeerSays(GroupMessage message) implements Command {}

    public record Show(CompletableFuture<GroupViews.Known> reply) implements Command {}

    /** Starts or stops a volume's mirror. The reply is an error, or empty. */
    public record MirrorWanted(Volume volume, boolean wanted, CompletableFuture<String> reply) implements Command {}

    public record ShowSaga(String saga, CompletableFuture<List<Views.SagaView>> reply) implements Command {}

    public record ShowCheckpoint(String saga, CompletableFuture<Answer> reply) implements Command {}

    /** An operator's request. */
    public record Wanted(OperatorRequest request, CompletableFuture<Answer> reply, Consumer<Progress> progress)
            implements Command {}

    /** Announces that the agent is about to stop. The agent waits for {@code ready} to complete. */
    record PrepareStop(Stopping what, CompletableFuture<Boolean> ready) implements Command {}

    /** A timer, or the result of an effect. */
    record In(Input input) implements Command {}

    private record MirrorsAre(List<MirrorState> states) implements Command {}

    private record SagaTold(Told news) implements Command {}

    private record KeepWarm() implements Command {}

    private final GroupEnvironment around;
    private final ActorContext<Command> context;
    private final ActorRef<Mirrors.Command> mirrorKeeper;
    private final ActorRef<Object> registry;
    private final ActorRef<List<MirrorState>> mirrorStates;
    private final Member me;
    private final SagaChildren sagas;
    private final PendingRequests operators = new PendingRequests();
    private final EffectRunner effects;
    private final WarmStandby standby;
    private volatile Memory memory;
    private PrepareStop stop = new PrepareStop(Stopping.NOTHING, new CompletableFuture<>());
    /** The answers to give if the journal fails to store the current decision. */
    private List<MemberEffect> repliesIfLost = List.of();

    public static Behavior<Command> create(
            String group, GroupEnvironment around, ActorRef<Mirrors.Command> mirrorKeeper, ActorRef<Object> registry) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new GroupMember(group, around, mirrorKeeper, registry, context, timers)));
    }

    private GroupMember(
            String group,
            GroupEnvironment around,
            ActorRef<Mirrors.Command> mirrorKeeper,
            ActorRef<Object> registry,
            ActorContext<Command> context,
            TimerScheduler<Command> timers) {
        super(PersistenceId.ofUniqueId("group-" + group), Retry.ofJournal());
        this.around = around;
        this.mirrorKeeper = mirrorKeeper;
        this.registry = registry;
        this.context = context;
        context.setLoggerName(GroupMember.class);
        @SuppressWarnings("unchecked")
        Class<List<MirrorState>> states = (Class<List<MirrorState>>) (Class<?>) List.class;
        this.mirrorStates = context.messageAdapter(states, MirrorsAre::new);
        this.me = new Member(
                group,
                around.self(),
                around.boot(),
                around.repaired(),
                UUID.randomUUID() + ":",
                (of, volume) -> around.host().mountPoint(of, volume).toString(),
                around.settings().peers().stream()
                        .filter(peer -> peer.fence().isPresent())
                        .collect(Collectors.toMap(
                                Settings.Peer::appliance,
                                peer -> peer.fence().orElseThrow().agent())));
        // Load the progress now, because the first heartbeat may already confirm a claim.
        ProgressKeeper progress = new ProgressKeeper(group, around);
        Consumer<Input> comesIn = input -> context.getSelf().tell(new In(input));
        IsolationKeeper isolation =
                new IsolationKeeper(group, around.settings(), around.boot(), around.runner(), comesIn);
        this.memory = Memory.fresh(progress.load(), isolation.load(), System.nanoTime());
        this.sagas = new SagaChildren(context, around, context.messageAdapter(Told.class, SagaTold::new));
        this.effects = new EffectRunner(
                me,
                around,
                mirrorKeeper,
                sagas,
                operators,
                progress,
                isolation,
                () -> memory,
                comesIn,
                (input, delay) -> timers.startSingleTimer(input, new In(input), delay));
        this.standby = new WarmStandby(around.runner(), group);
        timers.startTimerWithFixedDelay(new KeepWarm(), WarmStandby.INTERVAL);
    }

    @Override
    public GroupState emptyState() {
        return GroupState.EMPTY;
    }

    @Override
    public EventHandler<GroupState, GroupEvent> eventHandler() {
        return GroupState::apply;
    }

    @Override
    public SignalHandler<GroupState> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), this::recovered)
                .onSignal(PostStop.instance(), state -> {
                    answerLostDecision();
                    carryOut(state, decide(state, new Input.Stopped()));
                    effects.onStopped();
                    standby.follow(List.of());
                })
                .build();
    }

    @Override
    public CommandHandler<Command, GroupEvent, GroupState> commandHandler() {
        return newCommandHandlerBuilder().forAnyState().onAnyCommand(this::command);
    }

    private Effect<GroupEvent, GroupState> command(GroupState state, Command command) {
        return switch (command) {
            case PeerSays c -> received(state, c.message());
            case In c -> on(state, c.input());
            case PrepareStop c -> {
                stop = c;
                yield on(state, new Input.StopRequested());
            }
            case MirrorsAre c -> on(state, new Input.Mirrors(c.states()));
            case Wanted c -> on(state, new Input.Request(operators.asks(c.reply(), c.progress()), c.request()));
            case MirrorWanted c ->
                on(state, new Input.MirrorRequest(operators.asks(c.reply()), c.volume(), c.wanted()));
            case SagaTold c -> sagaTold(state, c.news());
            case KeepWarm _ ->
                Effect().none().thenRun(s -> StandbyRules.toPrepare(me, s).ifPresent(standby::follow));
            case ShowSaga c ->
                show(c.saga(), saga -> c.reply().complete(saga.history().rows(saga)));
            case ShowCheckpoint c -> show(c.saga(), saga -> c.reply().complete(SagaViews.checkpoint(saga)));
            case Show c -> Effect().none().thenRun(s -> c.reply().complete(known(s)));
        };
    }

    private Effect<GroupEvent, GroupState> show(String saga, Consumer<SagaState> reply) {
        return Effect().none().thenRun(_ -> sagas.show(saga, reply));
    }

    private Effect<GroupEvent, GroupState> on(GroupState state, Input input) {
        Decision decision = decide(state, input);
        if (decision.events().isEmpty()) {
            return Effect().none().thenRun(s -> carryOut(s, decision));
        }
        repliesIfLost = decision.repliesIfLost(me.group());
        return Effect().persist(decision.events()).thenRun((GroupState s) -> {
            repliesIfLost = List.of();
            carryOut(s, decision);
        });
    }

    /**
     * Handles a peer's message. If the journal's disk is full, a forwarded move frees the reserved space, just as a
     * locally requested move does.
     */
    private Effect<GroupEvent, GroupState> received(GroupState state, GroupMessage message) {
        Input input = new Input.Received(message);
        if (message instanceof GroupMessage.Forward forward
                && forward.request().kind() == Requests.Planned.Kind.MOVE
                && !forward.request().dryRun()
                && !around.storable().getAsBoolean()) {
            ActorRef<Command> self = context.getSelf();
            around.reserve().free().thenRun(() -> self.tell(new In(input)));
            return Effect().none();
        }
        return on(state, input);
    }

    private void answerLostDecision() {
        repliesIfLost.forEach(effects::carryOut);
        repliesIfLost = List.of();
    }

    private Decision decide(GroupState state, Input input) {
        Decision decision;
        try {
            decision = MemberRules.on(me, state, memory, now(state), input);
        } catch (RuntimeException e) {
            // Keep the actor running, and answer the operator.
            context.getLog().error("group {}: failed to handle {}", me.group(), input, e);
            if (input instanceof Input.Request wanted) {
                operators.answer(
                        wanted.requestId(),
                        Answer.of(ExitCode.ROLLED_BACK, "internal error, no changes were made: " + e));
            }
            decision = new Decision(memory, List.of(), List.of());
        }
        memory = decision.memory();
        return decision;
    }

    private void carryOut(GroupState state, Decision decision) {
        for (MemberEffect effect : decision.effects()) {
            try {
                if (effect instanceof MemberEffect.PublishStanding) {
                    tellStanding(state);
                } else if (effect instanceof MemberEffect.ReadyToStop) {
                    stop.ready().complete(true);
                } else {
                    effects.carryOut(effect);
                }
            } catch (RuntimeException e) {
                context.getLog().error("group {}: failed to execute {}", me.group(), effect, e);
                context.getSelf().tell(new In(new Input.EffectFailed(e.toString())));
            }
        }
    }

    private Moment now(GroupState state) {
        Map<String, PeerResponse> seen = new HashMap<>();
        state.definition().stream()
                .flatMap(d -> d.voters().stream())
                .forEach(member -> around.peers().lastSeen(member).ifPresent(at -> seen.put(member, at)));
        return new Moment(
                Instant.now(),
                System.nanoTime(),
                UUID.randomUUID().toString(),
                seen,
                around.storable().getAsBoolean(),
                stop.what());
    }

    /** Called when the journal has been replayed, at startup or after a failed write. */
    private void recovered(GroupState state) {
        tellHolding(state);
        answerLostDecision();
        carryOut(state, decide(state, new Input.JournalRead()));
    }

    private GroupViews.Known known(GroupState state) {
        Optional<String> shown = state.openOperation().or(state::servingSaga);
        return MemberStatus.known(me, state, memory, now(state), shown.flatMap(sagas::last));
    }

    private void tellStanding(GroupState state) {
        boolean serves = GroupRules.standing(state, me.self(), me.boot()) == Standing.HOLDS;
        around.known()
                .accept(
                        new sfo.protocol.peer.Hello.GroupClaim(me.group(), state.version(), state.claim(), serves),
                        state.openOperation().isPresent());
        tellHolding(state);
        mirrorKeeper.tell(new Mirrors.Assigned(
                me.group(),
                Assignment.of(state, me, stop.what()),
                BackingAuthority.of(state, me.self()),
                mirrorStates));
    }

    private void tellHolding(GroupState state) {
        registry.tell(new BackupRules.Holding(me.group(), GroupRules.held(state, me.self()), state.claim()));
    }

    private Effect<GroupEvent, GroupState> sagaTold(GroupState state, Told news) {
        sagas.heard(news);
        String saga = news.saga();
        return switch (news) {
            case Told.Moved moved -> {
                memory.operation()
                        .filter(o -> o.saga().equals(Optional.of(saga)))
                        .ifPresent(o -> operators.moved(o.requestId(), saga, moved.state()));
                yield Effect().none();
            }
            case Told.WantsHandOver wants -> on(state, new Input.SagaWantsHandOver(saga, wants.state()));
            case Told.PermitStored stored -> on(state, new Input.PermitStored(stored.permit()));
            case Told.Adjusted adjusted -> on(state, new Input.SagaAdjusted(saga, adjusted.id(), adjusted.result()));
            case Told.Looked looked -> {
                ActorRef<Command> self = context.getSelf();
                sagas.show(saga, served -> self.tell(new In(new Input.SagaServes(saga, served))));
                yield on(state, new Input.ResourcesProbed(saga, looked.missing(), looked.broken()));
            }
            case Told.Reapplied reapplied -> on(state, new Input.Reapplied(saga, reapplied.errors()));
            case Told.Repaired repaired -> on(state, new Input.Repaired(saga, repaired.error()));
            case Told.Ended ended -> on(state, new Input.SagaEnded(saga, ended.state()));
            case Told.NeverOpened _ -> on(state, new Input.SagaNeverOpened(saga));
        };
    }
}
