package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.backup.Backups;
import sfo.agent.failover.StepRunner;
import sfo.agent.group.GroupEnvironment.BackupSource;
import sfo.agent.history.History;
import sfo.agent.journal.JournalRepair;
import sfo.agent.membership.Detour;
import sfo.agent.membership.HelloWatch;
import sfo.agent.membership.Membership;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.repair.RepairTimer;
import sfo.agent.repair.ReplicaRepairs;
import sfo.agent.repair.WaitingResyncs;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.tiebreaker.Tiebreakers;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.Hello;
import sfo.protocol.peer.PeerMessage;

/**
 * The agent part that runs groups, sagas, mirrors and config backups. Its step runner survives actor system restarts.
 */
public final class GroupsPart implements Part {
    private static final Logger LOG = LoggerFactory.getLogger(GroupsPart.class);
    private static final Duration END_OF_LINKS = Duration.ofSeconds(15);
    private static final Duration ANSWER = Duration.ofSeconds(5);

    private final StepRunner runner;
    private final History history;
    private final Map<String, Hello.GroupClaim> claims = new ConcurrentHashMap<>();
    private final Map<String, Boolean> open = new ConcurrentHashMap<>();
    private final Consumer<HelloWatch.Sighting> sightings = this::sighted;
    private volatile @Nullable Detour detour;
    private volatile @Nullable Tiebreakers tiebreakers;
    private volatile @Nullable ReplicaChecksums checksums;
    private volatile @Nullable ReplicaRepairs repairs;
    private volatile @Nullable RepairTimer repairTimer;
    private volatile @Nullable ActorRef<Object> groups;
    private volatile @Nullable ActorRef<Backups.Command> backups;

    public GroupsPart(Host host, History history) {
        this.history = history;
        this.runner = new StepRunner(host);
        host.whenServerEnds(this::serverEnded);
    }

    /**
     * Reports a server's exit to its group. During a restart of the actor system the event is dropped. The new actors
     * check the servers when they start.
     */
    private void serverEnded(String group) {
        tellIfKnown(group, new Input.ServerEnded());
    }

    private void tellIfKnown(String group, Input input) {
        ActorRef<Object> registry = groups;
        if (registry != null && claims.containsKey(group)) {
            registry.tell(new Groups.ToMember(group, new GroupMember.In(input)));
        }
    }

    /** Passes the claims in a peer's hello to the local groups. Runs on a thread of the hello client. */
    private void sighted(HelloWatch.Sighting sighting) {
        for (Hello.GroupClaim said : sighting.hello().map(Hello::groups).orElse(List.of())) {
            tellIfKnown(said.group(), new Input.Hello(sighting.appliance(), said.claim()));
        }
    }

    public Host host() {
        return runner.host();
    }

    public StepRunner runner() {
        return runner;
    }

    public Tiebreakers tiebreakers() {
        return requireStarted(tiebreakers);
    }

    public ReplicaChecksums checksums() {
        return requireStarted(checksums);
    }

    /** @throws IllegalStateException while there is no actor system */
    public ActorRef<Object> registry() {
        return requireStarted(groups);
    }

    /** @throws IllegalStateException while there is no actor system */
    public ActorRef<Backups.Command> backups() {
        return requireStarted(backups);
    }

    private static <T> T requireStarted(@Nullable T actor) {
        if (actor == null) {
            throw new IllegalStateException("the agent is starting: try again in a second");
        }
        return actor;
    }

    @Override
    public void open(AgentContext agent) {
        Detour opened = new Detour(agent.settings(), agent.helloClient(), agent::system);
        detour = opened;
        tiebreakers = new Tiebreakers(agent::settings, agent::helloClient);
        checksums = new ReplicaChecksums(agent.settings().appliance(), new ToPeers(agent, opened)::tell);
        ReplicaRepairs blocks = new ReplicaRepairs(agent::settings, agent::helloClient, () -> host().mirror());
        repairs = blocks;
        if (agent.settings().witness()) {
            return; // It has no volumes to repair.
        }
        ReplicaComparer comparer =
                ReplicaComparer.of(agent.settings().appliance(), host().mirror(), checksums(), blocks);
        WaitingResyncs resyncs = new WaitingResyncs(blocks, checksums()::need);
        RepairTimer timer =
                new RepairTimer(blocks, () -> ownedBy(agent.settings().appliance()), (group, volume, other) -> {
                    resyncs.screen(group.name(), volume, other);
                    comparer.screenHeld(group, volume, () -> {});
                });
        repairTimer = timer;
        timer.start();
    }

    @Override
    public List<PeerEndpoint<?>> endpoints() {
        return Stream.of(
                        List.<PeerEndpoint<?>>of(requireStarted(detour).endpoint(this::relayed)),
                        requireStarted(repairs).endpoints(this::definition),
                        tiebreakers().endpoints(this::definition))
                .<PeerEndpoint<?>>flatMap(List::stream)
                .toList();
    }

    private List<GroupDefinition> ownedBy(String self) {
        return claims.values().stream()
                .filter(claim -> claim.claim().appliance().equals(self))
                .flatMap(claim -> definition(claim.group()).stream())
                .toList();
    }

    /** Blocks until the group's actor has answered. */
    private Optional<GroupDefinition> definition(String group) {
        if (!claims.containsKey(group)) {
            return Optional.empty();
        }
        CompletableFuture<GroupViews.Known> known = new CompletableFuture<>();
        registry().tell(new Groups.ToMember(group, new GroupMember.Show(known)));
        return known.orTimeout(ANSWER.toMillis(), TimeUnit.MILLISECONDS)
                .join()
                .state()
                .definition();
    }

    private void relayed(PeerMessage message) {
        ActorRef<Object> registry = groups;
        if (registry != null) {
            registry.tell(message instanceof GroupMessage ofGroup ? new Groups.Relayed(ofGroup) : message);
        }
    }

    public History history() {
        return history;
    }

    @Override
    public void start(ActorContext<?> context, AgentContext agent) {
        ActorRef<Backups.Command> vault = context.spawn(Backups.create(agent.settings()), "backups");
        backups = vault;
        GroupEnvironment around = new GroupEnvironment(
                agent.settings(),
                runner.host().bootIdentity().orElse(agent.bootIdentity()),
                agent.journalRepair().map(JournalRepair::at),
                runner,
                new ToPeers(agent, requireStarted(detour)),
                new FromBackups(context.getSystem(), vault),
                () -> agent.diskFault().isEmpty(),
                this::known,
                agent.credentials()::expiries,
                agent::makeRoom,
                checksums(),
                requireStarted(repairs),
                tiebreakers(),
                history);
        groups = context.spawn(Groups.create(around), Groups.NAME);
        // Avoid adding the listener twice: an earlier actor system may have registered it.
        agent.hellos().remove(sightings);
        agent.hellos().add(sightings);
    }

    @Override
    public void peerAdded() {
        ActorRef<Backups.Command> vault = backups;
        if (vault != null) {
            vault.tell(new Backups.PeerAdded());
        }
    }

    private void known(Hello.GroupClaim claim, boolean operation) {
        claims.put(claim.group(), claim);
        open.put(claim.group(), operation);
    }

    @Override
    public boolean openSaga() {
        return open.containsValue(true);
    }

    @Override
    public List<Hello.GroupClaim> groups() {
        return List.copyOf(claims.values());
    }

    /** Lets each group coordinate with its peers before the agent stops, so that clients see no pause. */
    @Override
    public void beforeStop() {
        ActorRef<Object> registry = groups;
        if (registry == null || claims.isEmpty()) {
            return;
        }
        Stopping what;
        try {
            what = host().isShuttingDown(Call.within(ANSWER)) ? Stopping.SYSTEM : Stopping.AGENT;
        } catch (HostException e) {
            LOG.warn("cannot tell whether the system is shutting down, so clients may pause: {}", e.getMessage());
            return;
        }
        Duration limit = what == Stopping.SYSTEM ? END_OF_LINKS : ANSWER;
        Map<String, CompletableFuture<Boolean>> prepared = new TreeMap<>();
        for (String group : claims.keySet()) {
            CompletableFuture<Boolean> ready = new CompletableFuture<>();
            registry.tell(new Groups.ToMember(group, new GroupMember.PrepareStop(what, ready)));
            prepared.put(group, ready.completeOnTimeout(false, limit.toMillis(), TimeUnit.MILLISECONDS));
        }
        prepared.forEach((group, ready) -> {
            if (!ready.join()) {
                LOG.warn(
                        "group {}: the peers did not prepare for this stop within {} s, so clients may pause",
                        group,
                        limit.toSeconds());
            }
        });
    }

    @Override
    public void close() {
        Optional.ofNullable(repairTimer).ifPresent(RepairTimer::close);
        try {
            runner.stopGroupsAtShutdown();
        } finally {
            runner.close();
        }
    }

    private record ToPeers(AgentContext agent, Detour detour) implements GroupEnvironment.Peers {
        @Override
        public void tell(String appliance, PeerMessage message) {
            // Drop messages to unknown appliances. A group can still name an appliance that was removed from the
            // settings.
            if (agent.peerRegistry()
                    .find(appliance)
                    .filter(peer -> !detour.offer(peer, message))
                    .isPresent()) {
                agent.peers().tell(appliance, Groups.NAME, message);
            }
        }

        @Override
        public void heardByDetour(String appliance) {
            agent.hellos().heard(appliance);
        }

        @Override
        public void heardDirectly(String appliance) {
            detour.heardDirectly(appliance);
            agent.hellos().heard(appliance);
        }

        @Override
        public Optional<PeerResponse> lastSeen(String appliance) {
            return agent.hellos().lastSeen(appliance);
        }

        @Override
        public boolean isSilent(String appliance) {
            return agent.hellos()
                    .latest(appliance)
                    .filter(said -> said.hello().isEmpty() && !said.refused())
                    .isPresent();
        }

        @Override
        public CompletionStage<Optional<Hello.GroupClaim>> ask(String appliance, String group) {
            return agent.settings()
                    .peer(appliance)
                    .map(peer -> agent.helloClient()
                            .ask(peer)
                            .handle((hello, silent) -> silent == null
                                    ? hello.groups().stream()
                                            .filter(claim -> claim.group().equals(group))
                                            .findFirst()
                                    : Optional.<Hello.GroupClaim>empty()))
                    .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
        }

        @Override
        public void sayHello() {
            agent.hellos().start();
        }

        @Override
        public void down(String appliance) {
            agent.membership().tell(new Membership.DownAppliance(appliance));
        }
    }

    private record FromBackups(ActorSystem<?> system, ActorRef<Backups.Command> vault) implements BackupSource {
        @Override
        public CompletionStage<Newest> newestGood(String appliance, String group) {
            return AskPattern.<Backups.Command, Backups.Found>askWithStatus(
                            vault, reply -> new Backups.NewestFor(appliance, group, reply), ANSWER, system.scheduler())
                    .thenApply(found -> new Newest(
                            found.inventory(),
                            found.reasons().stream()
                                    .filter(r -> r.weight() == Reason.Weight.BLOCKS)
                                    .map(Reason::text)
                                    .findFirst()
                                    .orElse("no config backup was ever received"),
                            found.reasons().stream()
                                    .map(Reason::code)
                                    .toList()
                                    .equals(List.of(ReasonCode.BACKUP_LACKS_GROUP.code()))))
                    .exceptionally(e -> new Newest(Optional.empty(), String.valueOf(e.getMessage()), false));
        }

        @Override
        public void changed(Inventory inventory) {
            vault.tell(new Backups.InventoryChanged(inventory));
        }
    }
}
