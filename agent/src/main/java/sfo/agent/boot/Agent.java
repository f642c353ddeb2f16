package sfo.agent.boot;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.journal.Journal;
import sfo.agent.journal.JournalRepair;
import sfo.agent.membership.GroupJoiner;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.HelloServer;
import sfo.agent.membership.HelloWatch;
import sfo.agent.membership.Membership;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.membership.PeerMessenger;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.startup.BootIdentity;
import sfo.agent.startup.DataDirectory;
import sfo.agent.startup.StartRefused;
import sfo.agent.tls.Credentials;
import sfo.config.load.Settings;
import sfo.protocol.control.Views;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.Hello;

/** A running agent: the hello endpoint, the parts and the current actor system. It lives as long as its JVM. */
public final class Agent implements AgentContext, GroupJoiner.Surroundings, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Agent.class);

    private final PeerRegistry registry;
    private final Credentials credentials;
    private final Settings settings;
    private final List<Part> parts;
    private final String bootIdentity = BootIdentity.read();
    private final DataDirectory data;
    private final Optional<JournalRepair> journalRepair;
    private final HelloClient helloClient;
    private final HelloWatch hellos;
    private final HelloServer helloServer;
    private final Optional<HelloServer> storageServer;
    private final PeerMessenger peers;
    private final ActorSystems systems;
    private volatile @Nullable ActorRef<Membership.Command> membership;

    /**
     * Runs the startup checks and starts the agent.
     *
     * @param parts opened and started in this order
     * @throws StartRefused if a check fails; nothing is left running
     */
    public static Agent start(PeerRegistry registry, List<Part> parts) {
        Settings settings = registry.settings();
        Credentials credentials = new Credentials(settings.tls(), settings.appliance());
        DataDirectory data = DataDirectory.open(settings.data());
        try {
            Optional<JournalRepair> repair = Journal.check(settings.data(), settings.appliance(), settings.witness());
            Agent agent = new Agent(registry, credentials, parts, data, repair);
            agent.open();
            return agent;
        } catch (StartRefused e) {
            data.close();
            throw e;
        }
    }

    private Agent(
            PeerRegistry registry,
            Credentials credentials,
            List<Part> parts,
            DataDirectory data,
            Optional<JournalRepair> journalRepair) {
        this.registry = registry;
        this.credentials = credentials;
        this.settings = registry.settings();
        this.parts = List.copyOf(parts);
        this.data = data;
        this.journalRepair = journalRepair;
        SSLContext tls = credentials.context();
        systems = new ActorSystems(settings, tls, this::guardian);
        peers = new PeerMessenger(settings.peers(), this::system);
        Settings.Endpoint at = settings.endpoint();
        try {
            helloServer = new HelloServer(at.host(), at.helloPort(), tls, this::self);
        } catch (IOException e) {
            throw cannotListen(at.host(), at.helloPort(), e);
        }
        storageServer = listenOnStorageNetwork(tls);
        helloClient = new HelloClient(tls);
        hellos = new HelloWatch(settings.peers(), helloClient);
    }

    /**
     * Opens the hello port on the storage network. This second path is optional, so a storage network that is down does
     * not keep the agent from starting.
     */
    private Optional<HelloServer> listenOnStorageNetwork(SSLContext tls) {
        if (settings.mirrorAddress().equals(settings.endpoint().host())) {
            return Optional.empty();
        }
        try {
            return Optional.of(new HelloServer(
                    settings.mirrorAddress(), settings.endpoint().helloPort(), tls, this::self));
        } catch (IOException e) {
            log.warn(
                    "cannot listen on {}, so peers cannot reach this agent over the storage network: {}",
                    settings.mirrorAddress(),
                    e.getMessage());
            return Optional.empty();
        }
    }

    private void open() {
        journalRepair.ifPresent(repair -> log.error(
                "the journal was repaired at {}, events may be missing ({}); a copy is in {}",
                repair.at(),
                repair.found(),
                repair.copy()));
        registry.whenAdded(this::peerAdded);
        hellos.start();
        try {
            parts.forEach(part -> part.open(this));
            List<PeerEndpoint<?>> endpoints =
                    parts.stream().flatMap(part -> part.endpoints().stream()).toList();
            helloServer.serve(endpoints);
            storageServer.ifPresent(server -> server.serve(endpoints));
            systems.start();
        } catch (RuntimeException e) {
            close();
            throw e instanceof StartRefused
                    ? e
                    : cannotListen(
                            settings.endpoint().host(), settings.endpoint().port(), e);
        }
    }

    private void peerAdded() {
        hellos.start();
        tellActorsOfPeers();
    }

    private void tellActorsOfPeers() {
        ActorRef<Membership.Command> now = membership;
        if (now != null) {
            now.tell(new Membership.PeerAdded());
        }
        parts.forEach(Part::peerAdded);
    }

    @Override
    public PeerRegistry peerRegistry() {
        return registry;
    }

    private static StartRefused cannotListen(String host, int port, Exception e) {
        return new StartRefused(
                "cannot listen on " + Endpoints.of(host, port) + " (sfo.endpoint): " + e.getMessage()
                        + "; check that the address belongs to this host and that the port is free: ss -ltnp sport = :"
                        + port,
                e);
    }

    /**
     * {@code /user/agent}: the parent of {@code membership}, {@code joiner} and the parts' actors. If {@code membership} or
     * {@code joiner} fails, the actor system terminates and the agent starts a new one.
     */
    private Behavior<Void> guardian() {
        return Behaviors.setup(root -> {
            root.watch(root.spawn(Behaviors.setup(this::spawnActors), "agent"));
            return Behaviors.ignore();
        });
    }

    private Behavior<Void> spawnActors(ActorContext<Void> context) {
        ActorRef<Membership.Command> members =
                context.spawn(Membership.create(settings, hellos, systems::sees), "membership");
        context.watch(members);
        membership = members;
        parts.forEach(part -> part.start(context, this));
        // Send the peer list again: a peer may have joined after an actor read the settings, but before it could
        // receive notifications.
        tellActorsOfPeers();
        // Join last, so that the parts' actors exist before peers can send to them.
        context.watch(context.spawn(GroupJoiner.create(this), "joiner"));
        return Behaviors.ignore();
    }

    @Override
    public void restart(String why) {
        systems.restart(why);
    }

    @Override
    public Hello self() {
        return new Hello(
                settings.appliance(),
                version(),
                bootIdentity,
                systems.uid(),
                systems.cluster(),
                systems.members(),
                parts.stream().anyMatch(Part::openSaga),
                parts.stream().flatMap(part -> part.groups().stream()).toList());
    }

    @Override
    public void inCluster(Optional<Hello.Cluster> joined) {
        systems.joined(joined);
    }

    void beforeStop() {
        parts.reversed().forEach(Part::beforeStop);
    }

    /**
     * Stops the actors, parts and hello endpoint, and unlocks the data directory. The groups keep serving, unless the
     * operating system is shutting down.
     */
    @Override
    public void close() {
        systems.end();
        parts.reversed().forEach(Agent::closed);
        hellos.close();
        helloServer.close();
        storageServer.ifPresent(HelloServer::close);
        systems.close();
        data.close();
    }

    private static void closed(Part part) {
        try {
            part.close();
        } catch (RuntimeException e) {
            log.error("failed to stop {} cleanly", part.getClass().getSimpleName(), e);
        }
    }

    @Override
    public Settings settings() {
        return settings;
    }

    @Override
    public Credentials credentials() {
        return credentials;
    }

    @Override
    public String version() {
        String version = Agent.class.getPackage().getImplementationVersion();
        return version == null ? "unpackaged" : version;
    }

    @Override
    public String bootIdentity() {
        return bootIdentity;
    }

    @Override
    public Optional<JournalRepair> journalRepair() {
        return journalRepair;
    }

    @Override
    public Optional<String> diskFault() {
        return data.fault();
    }

    @Override
    public CompletionStage<Void> makeRoom() {
        return data.makeRoom();
    }

    @Override
    public HelloWatch hellos() {
        return hellos;
    }

    @Override
    public HelloClient helloClient() {
        return helloClient;
    }

    @Override
    public PeerMessenger peers() {
        return peers;
    }

    @Override
    public Optional<ActorSystem<Void>> system() {
        return systems.now();
    }

    @Override
    public ActorRef<Membership.Command> membership() {
        ActorRef<Membership.Command> now = membership;
        if (now == null) {
            throw new IllegalStateException("no actor system has started yet");
        }
        return now;
    }

    @Override
    public CompletionStage<List<Views.MemberView>> members() {
        return system().map(
                        now -> AskPattern.ask(membership(), Membership.Get::new, Duration.ofSeconds(2), now.scheduler())
                                .toCompletableFuture()
                                // Add a second timeout. The ask's own timeout never fires if the actor system
                                // terminates, because the scheduler stops too.
                                .orTimeout(3, TimeUnit.SECONDS))
                .orElseGet(() ->
                        CompletableFuture.failedFuture(new IllegalStateException("the actor system is restarting")));
    }
}
