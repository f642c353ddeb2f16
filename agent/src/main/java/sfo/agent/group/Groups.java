package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import sfo.agent.failover.Retry;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BackupRules.Holding;
import sfo.agent.rules.definition.UserRules;
import sfo.agent.rules.group.GatedAddresses;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.saga.Planner;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.events.RegistryEvent;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.SurveyMessage;

/**
 * Stores the names of the groups that this appliance knows. Its children are one {@link GroupMember} per group,
 * {@link Mirrors} and {@link Services}. Its message type is {@code Object} because it also receives the peers' group,
 * mirror and survey messages.
 */
public final class Groups extends EventSourcedBehavior<Object, RegistryEvent, Groups.Known> {
    /** The time limit for listing the storage of this appliance. */
    public static final Duration STORAGE_SCAN = Duration.ofSeconds(2);

    /** The actor's name below {@code /user/agent}. */
    public static final String NAME = "groups";

    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(5);

    /** Group names, in the order in which they were first heard of. */
    public record Known(long ordinal, List<String> groups) {
        Known apply(RegistryEvent event) {
            List<String> more = new ArrayList<>(groups);
            more.add(((RegistryEvent.GroupKnown) event).group());
            return new Known(event.ordinal(), List.copyOf(more));
        }
    }

    /** Forwards a command to the group's member actor, which is spawned if necessary. */
    public record ToMember(String group, GroupMember.Command command) {}

    /** A message that came over the storage network. */
    record Relayed(GroupMessage message) {}

    /** The names of all groups. */
    public record Names(Consumer<List<String>> reply) {}

    /**
     * Requests a survey (NICs and, optionally, storage) from a peer or from this appliance. A peer might never answer.
     */
    public record Survey(
            String appliance,
            boolean storage,
            Optional<GroupDefinition> group,
            boolean destinations,
            CompletableFuture<SurveyView> reply) {}

    /** Sends a peer a request about a replica's backing. The peer might refuse it or never answer. */
    public record AskReplica(
            String appliance,
            Volume volume,
            MirrorMessage request,
            CompletableFuture<MirrorMessage.ReplicaCreated> reply,
            Runnable onWorking) {}

    /** Forwards a command to the {@link Services} actor. */
    public record ToServices(Services.Command command) {}

    /** The users and groups that shares refer to, in the format of {@link AccountRules#text}. */
    private record Described(Map<String, String> files) {}

    /** A member's state after a change. */
    private record Changed(String group, GroupState state) {}

    private final Map<String, GroupState> states = new HashMap<>();
    private final Map<String, Holding> holdings = new HashMap<>();
    private Map<String, String> description = Map.of();
    private final GroupEnvironment around;
    private final ActorContext<Object> context;
    private final ActorRef<Object> self;
    private final ActorRef<Mirrors.Command> mirrors;
    private final ActorRef<Services.Command> services;
    private final ActorRef<UserKeeper.Command> users;
    private final ActorRef<DrillTimer.Command> drills;
    private final ActorRef<Ticker.Command> ticker;
    private final Map<String, ActorRef<GroupMember.Command>> members = new HashMap<>();
    private final Replies<List<String>, MirrorMessage.ReplicaCreated> replicas = new Replies<>();
    private final Replies<String, SurveyView> surveys = new Replies<>();

    public static Behavior<Object> create(GroupEnvironment around) {
        return Behaviors.setup(context -> new Groups(context, around));
    }

    private Groups(ActorContext<Object> context, GroupEnvironment around) {
        super(PersistenceId.ofUniqueId(NAME), Retry.ofJournal());
        this.context = context;
        this.self = context.getSelf();
        this.around = around;
        // A witness has no mirrors or jobs.
        this.mirrors = around.settings().witness()
                ? context.getSystem().ignoreRef()
                : context.spawn(Mirrors.create(around), "mirrors");
        this.services = around.settings().witness()
                ? context.getSystem().ignoreRef()
                : context.spawn(
                        Services.create(
                                around.self(),
                                around.settings().peers(),
                                around.peers()::isSilent,
                                around.host().serviceRuns(),
                                ReplicaComparer.of(
                                        around.self(), around.host().mirror(), around.checksums(), around.repairs()),
                                Clock.systemUTC()),
                        "services");
        this.ticker = context.spawn(Ticker.create(), "ticker");
        this.drills = context.spawn(DrillTimer.create(around), "drills");
        this.users = around.host()
                .userAccounts()
                .map(unix -> context.spawn(UserKeeper.create(around, unix), "users"))
                .orElseGet(() -> context.getSystem().ignoreRef());
    }

    @Override
    public Known emptyState() {
        return new Known(0, List.of());
    }

    @Override
    public EventHandler<Known, RegistryEvent> eventHandler() {
        return Known::apply;
    }

    @Override
    public SignalHandler<Known> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), known -> known.groups().forEach(this::member))
                .build();
    }

    @Override
    public CommandHandler<Object, RegistryEvent, Known> commandHandler() {
        return newCommandHandlerBuilder().forAnyState().onAnyCommand(this::command);
    }

    private Effect<RegistryEvent, Known> command(Known known, Object command) {
        return switch (command) {
            case ToMember c -> pass(known, c.group(), true, c.command());
            case GroupMessage message -> {
                around.peers().heardDirectly(message.from());
                yield groupMessage(known, message);
            }
            case Relayed c -> {
                around.peers().heardByDetour(c.message().from());
                yield groupMessage(known, c.message());
            }
            case MirrorMessage m when isWitness(m.from()) -> ignore(m.from());
            default -> handle(known, command) ? Effect().none() : Effect().unhandled();
        };
    }

    /** Handles a command that stores nothing. Returns false if it is unknown. */
    private boolean handle(Known known, Object command) {
        switch (command) {
            case AskReplica c -> askReplica(c);
            case MirrorMessage.ReplicaCreated m -> replicas.complete(List.of(m.from(), m.group(), m.volume()), m);
            case MirrorMessage.ReplicaWorking m -> replicas.onWorking(List.of(m.from(), m.group(), m.volume()));
            case MirrorMessage.Sums m -> around.checksums().onAnswer(m);
            case MirrorMessage m -> mirrors.tell(new Mirrors.PeerSays(m));
            case SurveyMessage.AskSurvey m -> answer(m);
            case SurveyMessage.Survey m -> surveys.complete(m.id(), m.survey());
            case Survey c -> survey(c);
            case ToServices c -> services.tell(c.command());
            case Holding c -> holding(known, c);
            case Changed c -> updateHost(known, c);
            case Described c -> described(known, c);
            case Names c -> c.reply().accept(known.groups());
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Goes by this appliance's settings, because the administrator of a witness can change those of the witness. */
    private boolean isWitness(String appliance) {
        return around.settings().peer(appliance).filter(Settings.Peer::witness).isPresent();
    }

    private Effect<RegistryEvent, Known> ignore(String witness) {
        context.getLog()
                .warn("ignoring a message in which {} acts as a member; the settings list it as a witness", witness);
        return Effect().none();
    }

    private Effect<RegistryEvent, Known> groupMessage(Known known, GroupMessage message) {
        if (message instanceof GroupMessage.Definition offered
                && isWitness(message.from())
                && offered.definition().members().contains(message.from())) {
            return ignore(message.from());
        }
        boolean introduces = message instanceof GroupMessage.Definition || message instanceof GroupMessage.Beat;
        return pass(known, message.group(), introduces, new GroupMember.PeerSays(message));
    }

    private Effect<RegistryEvent, Known> pass(Known known, String group, boolean make, GroupMember.Command command) {
        if (known.groups().contains(group)) {
            return Effect().none().thenRun(s -> member(group).tell(command));
        }
        if (!make) {
            return Effect().none();
        }
        return Effect()
                .persist((RegistryEvent) new RegistryEvent.GroupKnown(known.ordinal() + 1, group))
                .thenRun((Known s) -> member(group).tell(command));
    }

    /** Creates a config backup whenever the groups that this appliance owns change. */
    private void holding(Known known, Holding c) {
        if (!c.equals(holdings.put(c.group(), c))) {
            backUp(known);
            describeHost();
            c.definition().ifPresent(this::repairModes);
        }
        services.tell(new Services.Serving(c.group(), c.definition()));
        // Fetch the group's state even on a standby, which owns no resources. A standby still needs the group's
        // addresses for its lease gate, and must create the group's users.
        CompletableFuture<GroupViews.Known> shown = new CompletableFuture<>();
        var _ = shown.thenAccept(view -> self.tell(new Changed(c.group(), view.state())));
        member(c.group()).tell(new GroupMember.Show(shown));
    }

    private void repairModes(GroupDefinition group) {
        var _ = around.runner()
                .waiting(() -> {
                    around.host().repairModes(group);
                    return group;
                })
                .exceptionally(error -> {
                    context.getSystem()
                            .log()
                            .warn("failed to close the LUNs and snapshots of group {}", group.name(), error);
                    return group;
                });
    }

    private void updateHost(Known known, Changed changed) {
        GroupState before = states.put(changed.group(), changed.state());
        if (!changed.state().destroyed()
                && (before == null
                        || !before.definition().equals(changed.state().definition()))) {
            changed.state().definition().ifPresent(this::startProbes);
        }
        drills.tell(new DrillTimer.Changed(changed.group(), changed.state(), member(changed.group())));
        GatedAddresses.of(around.self(), known.groups(), states)
                .map(all -> all.stream().map(Cidr::address).collect(Collectors.toSet()))
                .ifPresent(around.host()::gate);
        // A group that has not been read yet may grant a membership that another group has ended.
        if (states.keySet().containsAll(known.groups())) {
            users.tell(new UserKeeper.Keep(
                    UserRules.kept(
                            around.self(),
                            states.values().stream()
                                    .filter(state -> !state.destroyed())
                                    .flatMap(state -> state.definition().stream())
                                    .toList()),
                    served()));
        }
    }

    private Set<UserKeeper.Served> served() {
        return states.values().stream()
                .filter(state -> GroupRules.standing(state, around.self(), around.boot()) == GroupRules.Standing.HOLDS
                        && state.openOperation().isEmpty())
                .flatMap(state -> state.definition().stream())
                .filter(group -> !group.volumes().isEmpty())
                .map(group -> new UserKeeper.Served(
                        group.name(),
                        Path.of(Planner.state(
                                group,
                                volume -> around.host()
                                        .mountPoint(group.name(), volume)
                                        .toString())),
                        group.users()))
                .collect(Collectors.toSet());
    }

    /** Starts the self-tests that a new definition needs. The status reports their results, and any error. */
    private void startProbes(GroupDefinition group) {
        boolean served = Optional.ofNullable(holdings.get(group.name()))
                .flatMap(Holding::definition)
                .isPresent();
        var _ = around.runner()
                .blocking(() -> around.host().probeFoundations(group, served, Call.within(Duration.ZERO)));
    }

    private void backUp(Known known) {
        BackupRules.inventory(around.self(), known.groups(), holdings, description)
                .ifPresent(around.backups()::changed);
    }

    /** Runs in the background, so that a slow directory service cannot delay a backup. */
    private void describeHost() {
        List<GroupDefinition> served =
                holdings.values().stream().flatMap(h -> h.definition().stream()).toList();
        around.runner()
                .blocking(() -> new TakeoverChecks(around).description(served, Call.within(INSPECT_TIMEOUT)))
                .whenComplete((files, error) -> {
                    if (error == null) {
                        self.tell(new Described(files));
                    } else {
                        context.getSystem()
                                .log()
                                .warn("failed to look up the users and groups that shares refer to", error);
                    }
                });
    }

    private void described(Known known, Described found) {
        if (!found.files().equals(description)) {
            description = found.files();
            backUp(known);
        }
    }

    private ActorRef<GroupMember.Command> member(String group) {
        return members.computeIfAbsent(group, name -> {
            ActorRef<GroupMember.Command> member =
                    context.spawn(GroupMember.create(name, around, mirrors, context.getSelf()), "group-" + name);
            ticker.tell(new Ticker.Add(member));
            return member;
        });
    }

    private void survey(Survey c) {
        if (c.appliance().equals(around.self())) {
            surveyed(c.storage(), c.group(), c.destinations(), c.reply()::complete);
        } else {
            String id = UUID.randomUUID().toString();
            surveys.expect(id, c.reply());
            var ask = new SurveyMessage.AskSurvey(around.self(), id, c.storage(), c.group(), c.destinations());
            around.peers().tell(c.appliance(), ask);
        }
    }

    private void answer(SurveyMessage.AskSurvey m) {
        Consumer<SurveyView> reply =
                survey -> around.peers().tell(m.from(), new SurveyMessage.Survey(around.self(), m.id(), survey));
        surveyed(m.storage(), m.group(), m.destinations(), reply);
    }

    private void askReplica(AskReplica c) {
        replicas.expect(List.of(c.appliance(), c.request().group(), c.volume().name()), c.reply(), c.onWorking());
        around.peers().tell(c.appliance(), c.request());
    }

    /** @param withStorage whether to also discover storage */
    private void surveyed(
            boolean withStorage, Optional<GroupDefinition> group, boolean destinations, Consumer<SurveyView> then) {
        CompletionStage<List<Reason>> findings = group.map(asked -> new HostFindings(around)
                        .of(
                                asked,
                                states.values().stream()
                                        .flatMap(state -> state.definition().stream())
                                        .toList(),
                                Optional.ofNullable(holdings.get(asked.name()))
                                        .flatMap(Holding::definition)
                                        .isPresent(),
                                Optional.ofNullable(states.get(asked.name()))
                                        .filter(state -> !state.destroyed()
                                                && !state.claim().isNone())
                                        .map(state -> state.claim().appliance()),
                                destinations))
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
        CompletionStage<List<StorageView>> storage =
                around.runner().blocking(() -> around.host().storage(kind -> withStorage, Call.within(STORAGE_SCAN)));
        CompletionStage<List<ImageSpace>> imageSpace = group.filter(asked -> withStorage)
                .map(asked ->
                        around.runner().blocking(() -> around.host().imageSpace(asked, Call.within(STORAGE_SCAN))))
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
        around.runner()
                .blocking(() -> new SurveyView(
                        around.self(),
                        around.host().nics(Call.within(INSPECT_TIMEOUT)),
                        around.host().plugins(),
                        around.settings().witness(),
                        around.settings().peers().stream()
                                .map(Settings.Peer::appliance)
                                .toList(),
                        List.of(),
                        Feature.supported()))
                .thenCombine(storage, SurveyView::with)
                .thenCombine(findings, SurveyView::withFindings)
                .thenCombine(imageSpace, SurveyView::withImageSpace)
                .whenComplete((survey, error) -> {
                    if (error == null) {
                        then.accept(survey);
                    } else {
                        context.getSystem().log().warn("failed to survey this host", error);
                    }
                });
    }
}
