package sfo.agent.membership;

import akka.actor.AddressFromURIString;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.ClusterEvent.ClusterDomainEvent;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.ClusterEvent.ReachabilityEvent;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import akka.cluster.typed.Subscribe;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import sfo.config.load.Settings;
import sfo.protocol.peer.Hello;

/**
 * Joins a peer's cluster, or forms a new cluster if no peer answers in time, so any appliance can start alone.
 *
 * <p>Afterwards, the joiner keeps watching the peers' hellos, to merge clusters that formed separately and to rejoin
 * after being downed. Merging and rejoining restart the actor system, so they wait until no saga is running. The joiner
 * never downs a member.
 */
public final class GroupJoiner extends AbstractBehavior<GroupJoiner.Command> {
    public sealed interface Command {}

    private record Heard(HelloWatch.Sighting sighting) implements Command {}

    private record Tick() implements Command {}

    private record ViewChanged() implements Command {}

    /** The joiner's interface to the agent. All methods are thread-safe. */
    public interface Surroundings {
        Settings settings();

        HelloWatch hellos();

        /** This agent's current reply to a hello. */
        Hello self();

        /** Sets or clears the cluster that the hello endpoint reports. */
        void inCluster(Optional<Hello.Cluster> cluster);

        /** Ends this actor system and starts another one. */
        void restart(String why);
    }

    /** The wait for a hello at startup. A running peer answers within milliseconds. */
    private static final Duration HELLO_WAIT = Duration.ofSeconds(1);
    /** How long to wait for a peer whose name sorts earlier to form the cluster. */
    private static final Duration FORMATION_WAIT = Duration.ofSeconds(5);
    /**
     * How long a new member may take to appear in a peer's hello; gossip runs every 3 s. A member that is still
     * unlisted afterwards was downed.
     */
    private static final Duration GOSSIP_WAIT = Duration.ofSeconds(6);

    private static final Duration LOOKING = Duration.ofMillis(100);
    private static final Duration MEMBER = Duration.ofSeconds(1);

    private final TimerScheduler<Command> timers;
    private final Surroundings agent;
    private final Consumer<HelloWatch.Sighting> listener;
    private final Cluster cluster;
    private final Map<String, HelloWatch.Sighting> heard = new HashMap<>();
    private final Map<String, Long> leftBehindSince = new HashMap<>();
    private long lookingSince = System.nanoTime();
    private @Nullable Hello joining;
    private boolean member;
    private boolean restarting;
    private String waitsToRestart = "";

    public static Behavior<Command> create(Surroundings agent) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new GroupJoiner(context, timers, agent)));
    }

    private GroupJoiner(ActorContext<Command> context, TimerScheduler<Command> timers, Surroundings agent) {
        super(context);
        context.setLoggerName(GroupJoiner.class);
        this.timers = timers;
        this.agent = agent;
        cluster = Cluster.get(context.getSystem());
        var self = context.getSelf();
        listener = sighting -> self.tell(new Heard(sighting));
        agent.hellos().add(listener);
        agent.hellos().pace(HelloWatch.Pace.LOOKING);
        timers.startTimerWithFixedDelay(new Tick(), LOOKING);
        ActorRef<ClusterDomainEvent> changes =
                context.messageAdapter(ClusterDomainEvent.class, change -> new ViewChanged());
        cluster.subscriptions().tell(Subscribe.create(changes.narrow(), MemberEvent.class));
        cluster.subscriptions().tell(Subscribe.create(changes.narrow(), ReachabilityEvent.class));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Heard.class, this::heard)
                .onMessage(Tick.class, tick -> this.consider())
                .onMessage(ViewChanged.class, change -> this.consider())
                .onSignal(PostStop.class, signal -> this.stopped())
                .build();
    }

    private Behavior<Command> stopped() {
        agent.hellos().remove(listener);
        return this;
    }

    private Behavior<Command> heard(Heard message) {
        heard.put(message.sighting().appliance(), message.sighting());
        return consider();
    }

    private Behavior<Command> consider() {
        if (restarting) {
            return this;
        }
        Hello self = agent.self();
        if (cluster.isTerminated()) {
            agent.inCluster(Optional.empty());
            restart(self, "this appliance was removed from its cluster");
        } else if (member || self.lists(self.uid())) {
            if (!member) {
                becameMember();
            }
            Hello now = agent.self();
            listen(now);
            pace(together(now));
        } else {
            findCluster(self);
        }
        return this;
    }

    private void becameMember() {
        member = true;
        timers.cancel(new Tick());
        if (joining != null) {
            agent.inCluster(joining.cluster());
        }
    }

    private void findCluster(Hello self) {
        List<Hello> present = hellos();
        Optional<Hello> target = ClusterPartitions.toJoin(present);
        if (target.isPresent()) {
            lookingSince = System.nanoTime();
            join(target.get());
        } else if (self.cluster().isEmpty() && mayForm(self, present)) {
            form();
        }
    }

    private boolean mayForm(Hello self, List<Hello> present) {
        Duration waited = Duration.ofNanos(System.nanoTime() - lookingSince);
        boolean allKnown = agent.settings().peers().stream()
                .map(peer -> heard.get(peer.appliance()))
                .allMatch(s -> s != null && (s.refused() || s.hello().isPresent()));
        if (ClusterPartitions.formsFirst(self.appliance(), present)) {
            return allKnown || waited.compareTo(HELLO_WAIT) >= 0;
        }
        return waited.compareTo(FORMATION_WAIT) >= 0;
    }

    private void form() {
        Hello.Cluster formed =
                new Hello.Cluster(UUID.randomUUID().toString(), Instant.now().truncatedTo(ChronoUnit.MILLIS));
        getContext().getLog().info("no existing cluster found; forming a new cluster");
        joining = null;
        // Publish the cluster first, so that a peer that starts now joins it instead of forming its own.
        agent.inCluster(Optional.of(formed));
        cluster.manager().tell(Join.create(cluster.selfMember().address()));
    }

    private void join(Hello peer) {
        if (joining != null && joining.uid() == peer.uid()) {
            joining = peer;
            return;
        }
        joining = peer;
        Settings.Peer at = agent.settings().peer(peer.appliance()).orElseThrow();
        getContext().getLog().info("joining the cluster of {}", peer.appliance());
        cluster.manager().tell(Join.create(AddressFromURIString.parse(PeerMessenger.address(at.host(), at.port()))));
    }

    private void listen(Hello self) {
        for (Hello peer : hellos()) {
            if (isOneCluster(self, peer)) {
                adoptOlderName(self, peer);
            }
            if (!ClusterPartitions.mustYield(self, peer)) {
                leftBehindSince.remove(peer.appliance());
            } else if (!self.cluster()
                    .map(Hello.Cluster::id)
                    .equals(peer.cluster().map(Hello.Cluster::id))) {
                restart(self, "the cluster of " + peer.appliance() + " is older than this appliance's cluster");
            } else if (waited(peer.appliance()).compareTo(GOSSIP_WAIT) >= 0) {
                restart(self, "the cluster of " + peer.appliance() + " no longer includes this appliance");
            }
        }
    }

    /**
     * Stops the joiner's timer and slows the hellos while all peers are reachable members, because cluster events then
     * report every change.
     */
    private void pace(boolean together) {
        agent.hellos().pace(together ? HelloWatch.Pace.TOGETHER : HelloWatch.Pace.LISTENING);
        if (together) {
            timers.cancel(new Tick());
        } else if (!timers.isTimerActive(new Tick())) {
            timers.startTimerWithFixedDelay(new Tick(), MEMBER);
        }
    }

    /** Whether every peer is a reachable member of this appliance's cluster. */
    private boolean together(Hello self) {
        return cluster.state().getUnreachable().isEmpty()
                && agent.settings().peers().stream()
                        .map(peer ->
                                Optional.ofNullable(heard.get(peer.appliance())).flatMap(HelloWatch.Sighting::hello))
                        .allMatch(hello ->
                                hello.filter(peer -> isOneCluster(self, peer)).isPresent());
    }

    private static boolean isOneCluster(Hello self, Hello peer) {
        return self.lists(peer.uid()) && peer.lists(self.uid());
    }

    /**
     * Adopts the peer's cluster identity if it is older. Two members of one cluster can have different identities if
     * one joined while the other was about to merge.
     */
    private void adoptOlderName(Hello self, Hello peer) {
        if (self.cluster().isPresent()
                && peer.cluster().isPresent()
                && peer.cluster().get().compareTo(self.cluster().get()) < 0) {
            agent.inCluster(peer.cluster());
        }
    }

    private Duration waited(String appliance) {
        long now = System.nanoTime();
        return Duration.ofNanos(now - leftBehindSince.computeIfAbsent(appliance, a -> now));
    }

    private void restart(Hello self, String why) {
        if (self.openSaga()) {
            if (!why.equals(waitsToRestart)) {
                waitsToRestart = why;
                getContext().getLog().warn("{}; will rejoin when the operation in progress has finished", why);
            }
        } else if (!restarting) {
            restarting = true;
            agent.restart(why);
        }
    }

    /** The latest hello of each peer that answered. */
    private List<Hello> hellos() {
        return heard.values().stream()
                .map(HelloWatch.Sighting::hello)
                .flatMap(Optional::stream)
                .toList();
    }
}
