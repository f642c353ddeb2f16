package sfo.agent.group;

import static java.util.Objects.requireNonNull;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import akka.persistence.testkit.PersistenceTestKitPlugin;
import akka.persistence.testkit.ProcessingSuccess;
import akka.persistence.testkit.javadsl.PersistenceTestKit;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import sfo.agent.failover.StepRunner;
import sfo.agent.history.History;
import sfo.agent.membership.HelloClient;
import sfo.agent.repair.ReplicaRepairs;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.tiebreaker.Tiebreakers;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.ops.embedded.EmbeddedHost;
import sfo.ops.embedded.World;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Engine;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.peer.Hello;
import sfo.protocol.peer.PeerMessage;

/**
 * The group actors of two embedded appliances in this JVM, for faults that the test cluster cannot inject: lost
 * messages and journal errors.
 */
final class InProcessAgents implements AutoCloseable {
    static final String ADDRESS = "10.77.0.100";
    private static final String GATEWAY = "10.77.0.254";

    /** Selects the messages to drop. */
    volatile Predicate<PeerMessage> lost = message -> false;

    /** Sees each message with its addressee. */
    volatile BiConsumer<String, PeerMessage> sent = (to, message) -> {};

    /** How often two appliances served at once. */
    final AtomicInteger overlaps = new AtomicInteger();

    private final Path folder;
    private final World world;
    private final Map<String, ActorTestKit> kits = new ConcurrentHashMap<>();
    private final Map<String, ActorRef<Object>> agents = new ConcurrentHashMap<>();
    private final Map<String, StepRunner> runners = new ConcurrentHashMap<>();
    private final List<EmbeddedHost> hosts = new CopyOnWriteArrayList<>();
    private final Map<String, Hello.GroupClaim> claims = new ConcurrentHashMap<>();
    private final Map<String, Inventory> backups = new ConcurrentHashMap<>();
    private final Map<String, ReplicaChecksums> checksums = new ConcurrentHashMap<>();

    InProcessAgents(Path folder) throws Exception {
        this(folder, ConfigFactory.empty());
    }

    InProcessAgents(Path folder, Config settings) throws Exception {
        this.folder = folder;
        this.world = World.at(folder.resolve("world"));
        for (String appliance : new String[] {"a", "b"}) {
            kits.put(
                    appliance,
                    ActorTestKit.create(
                            "agent-" + appliance,
                            settings.withFallback(PersistenceTestKitPlugin.config())
                                    .withFallback(ConfigFactory.parseString("akka.loglevel = WARNING"))
                                    .withFallback(ConfigFactory.parseResources("serialization.conf"))
                                    .withFallback(ConfigFactory.defaultReference())
                                    .resolve()));
            start(appliance);
        }
    }

    static GroupDefinition group() {
        FailoverInterface slot = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse(ADDRESS + "/24")),
                new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
                List.of(Cidr.literal("gateway", GATEWAY)),
                List.of(),
                Map.of("a", new Nic("eth0", Nic.Use.SHARED), "b", new Nic("eth0", Nic.Use.SHARED)));
        return new GroupDefinition("files", 1, "a", List.of("a", "b"), List.of(slot), List.of(), List.of());
    }

    /** Starts an appliance's agent, and powers on its host if it is off. */
    void start(String appliance) throws Exception {
        EmbeddedHost host = EmbeddedHost.open(settings(appliance));
        hosts.add(host);
        StepRunner runner = new StepRunner(host);
        runners.put(appliance, runner);
        Supplier<HelloClient> noHellos = () -> {
            throw new IllegalStateException("these agents have no hello endpoint");
        };
        GroupEnvironment environment = new GroupEnvironment(
                settings(appliance),
                host.bootIdentity().orElseThrow(),
                Optional.empty(),
                runner,
                new GroupEnvironment.Peers() {
                    @Override
                    public void tell(String to, PeerMessage message) {
                        send(appliance, to, message);
                    }

                    @Override
                    public CompletionStage<Optional<Hello.GroupClaim>> ask(String other, String group) {
                        return CompletableFuture.completedFuture(
                                agents.containsKey(other) ? Optional.ofNullable(claims.get(other)) : Optional.empty());
                    }

                    @Override
                    public Optional<PeerResponse> lastSeen(String appliance) {
                        return Optional.empty();
                    }

                    @Override
                    public boolean isSilent(String appliance) {
                        return false;
                    }

                    @Override
                    public void heardDirectly(String appliance) {}

                    @Override
                    public void heardByDetour(String appliance) {}

                    @Override
                    public void sayHello() {}

                    @Override
                    public void down(String gone) {}
                },
                new GroupEnvironment.BackupSource() {
                    @Override
                    public CompletionStage<Newest> newestGood(String of, String group) {
                        return CompletableFuture.completedFuture(
                                new Newest(Optional.ofNullable(backups.get(of)), "there is none", false));
                    }

                    @Override
                    public void changed(Inventory inventory) {
                        backups.put(appliance, inventory);
                    }
                },
                () -> true,
                (claim, open) -> claims.put(appliance, claim),
                Map::of,
                () -> CompletableFuture.completedFuture(null),
                checksums(appliance),
                new ReplicaRepairs(() -> settings(appliance), noHellos, host::mirror),
                new Tiebreakers(() -> settings(appliance), noHellos),
                history(appliance));
        agents.put(appliance, kit(appliance).spawn(Groups.create(environment)));
    }

    /** Closed at once, so that it writes no file. */
    private History history(String appliance) {
        History history = new History(appliance, settings(appliance).data());
        history.close();
        return history;
    }

    /** Delivers a message of an appliance that does not run here. */
    void deliver(String to, PeerMessage message) {
        agent(to).tell(message);
    }

    private void send(String from, String to, PeerMessage message) {
        count();
        sent.accept(to, message);
        ActorRef<Object> other = agents.get(to);
        if (other != null && agents.containsKey(from) && !lost.test(message)) {
            other.tell(message);
        }
    }

    /** The appliance's checksum service. It outlives the actors, as it does when an agent's actor system restarts. */
    ReplicaChecksums checksums(String appliance) {
        return checksums.computeIfAbsent(
                appliance, from -> new ReplicaChecksums(from, (to, message) -> send(from, to, message)));
    }

    /** Stops an appliance's agent, and leaves its resources running. */
    void stop(String appliance) {
        ActorRef<Object> agent = requireNonNull(agents.remove(appliance));
        kit(appliance).stop(agent);
        requireNonNull(runners.remove(appliance)).close();
    }

    void cutPower(String appliance) throws IOException {
        stop(appliance);
        world.cutPower(appliance);
    }

    Answer request(String appliance, OperatorRequest kind) throws Exception {
        return begin(appliance, kind).get(60, TimeUnit.SECONDS);
    }

    CompletableFuture<Answer> begin(String appliance, OperatorRequest kind) {
        CompletableFuture<Answer> reply = new CompletableFuture<>();
        agent(appliance).tell(new Groups.ToMember("files", new GroupMember.Wanted(kind, reply, progress -> {})));
        return reply;
    }

    GroupViews.Known known(String appliance) throws Exception {
        CompletableFuture<GroupViews.Known> reply = new CompletableFuture<>();
        agent(appliance).tell(new Groups.ToMember("files", new GroupMember.Show(reply)));
        return reply.get(10, TimeUnit.SECONDS);
    }

    GroupRules.Standing standing(String appliance) throws Exception {
        return known(appliance).standing();
    }

    /** The appliances that answer on the failover address. */
    List<String> serving() throws IOException {
        return world.holders(ADDRESS).stream().map(World.Wire::appliance).toList();
    }

    void fault(String appliance, String resource, String text) throws IOException {
        Path faults = Files.createDirectories(world.appliance(appliance).resolve("faults"));
        Files.writeString(faults.resolve(resource), text);
    }

    /** Makes the next journal writes of one of the appliance's actors fail. */
    void failJournal(String appliance, String persistenceId, int times) {
        PersistenceTestKit.create(kit(appliance).system()).failNextNPersisted(persistenceId, times);
    }

    /** A journal that answers no request for some actors until it is closed. */
    record Stall(CompletableFuture<Boolean> reached, CompletableFuture<Boolean> ended) implements AutoCloseable {
        void awaitReached() {
            reached.orTimeout(60, TimeUnit.SECONDS).join();
        }

        @Override
        public void close() {
            ended.complete(true);
        }
    }

    Stall stallJournal(String appliance, Predicate<String> persistenceId) {
        Stall stall = new Stall(new CompletableFuture<>(), new CompletableFuture<>());
        PersistenceTestKit.create(kit(appliance).system()).withPolicy((id, operation) -> {
            if (persistenceId.test(id)) {
                stall.reached.complete(true);
                stall.ended.orTimeout(60, TimeUnit.SECONDS).join();
            }
            return ProcessingSuccess.getInstance();
        });
        return stall;
    }

    void tell(String appliance, Object message) {
        agent(appliance).tell(message);
    }

    /** With one thread for all actors, waits until each has had many turns. */
    void awaitIdle(String appliance) {
        for (int turn = 0; turn < 10_000; turn++) {
            CompletableFuture.runAsync(() -> {}, kit(appliance).system().executionContext())
                    .join();
        }
    }

    private void count() {
        try {
            if (serving().size() > 1) {
                overlaps.incrementAndGet();
            }
        } catch (IOException e) {
            overlaps.incrementAndGet();
        }
    }

    private ActorRef<Object> agent(String appliance) {
        return requireNonNull(agents.get(appliance));
    }

    private ActorTestKit kit(String appliance) {
        return requireNonNull(kits.get(appliance));
    }

    private Settings settings(String appliance) {
        String other = appliance.equals("a") ? "b" : "a";
        Path mine = folder.resolve(appliance);
        return new Settings(
                appliance,
                mine,
                mine,
                mine.resolve("sock"),
                new Settings.Endpoint("127.0.0.1", 7800, 7801),
                new Settings.Tls(mine, mine, mine),
                // nothing listens on port 1
                List.of(
                        new Settings.Peer(other, "127.0.0.1", 1, 1, storage(other)),
                        new Settings.Peer("w", "127.0.0.1", 1, 1, "127.0.0.1", true, Optional.empty())),
                List.of(GATEWAY),
                new Settings.Adapters(Optional.of(folder.resolve("world"))),
                storage(appliance),
                new Settings.Backups(Duration.ofHours(1), 3, Duration.ofHours(1)),
                false,
                0,
                Settings.SNAPSHOT_EVERY,
                true,
                new Settings.Joining(Optional.empty(), Optional.empty(), Settings.Joining.PORT),
                Monitoring.OFF,
                List.of(),
                Engine.BUILTIN,
                true);
    }

    private static String storage(String appliance) {
        return appliance.equals("a") ? "10.78.0.11" : "10.78.0.12";
    }

    @Override
    public void close() {
        runners.values().forEach(StepRunner::close);
        kits.values().forEach(ActorTestKit::shutdownTestKit);
        hosts.forEach(EmbeddedHost::close);
    }
}
