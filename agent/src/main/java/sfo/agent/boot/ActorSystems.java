package sfo.agent.boot;

import akka.actor.BootstrapSetup;
import akka.actor.PoisonPill;
import akka.actor.setup.ActorSystemSetup;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.typed.Cluster;
import akka.remote.artery.tcp.SSLEngineProviderSetup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.config.load.Settings;
import sfo.ops.exec.Native;
import sfo.protocol.peer.Hello;

/**
 * Runs the agent's actor system and tracks the cluster it belongs to. Whenever the actor system terminates, on request
 * or not, a new one with a new uid is started, until this object is closed. The cluster state is discarded with the
 * actor system.
 */
final class ActorSystems implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ActorSystems.class);
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(2500);
    /**
     * The TCP timeout of peer connections. It detects a dead host, not a hung agent, and is long enough to survive a
     * brief link failure.
     */
    private static final Duration PEER_TCP_TIMEOUT = Duration.ofSeconds(20);

    private static final long RETRY_MILLIS = 1000;
    /** How long an actor system's shutdown may take before it counts as stuck. It normally takes under two seconds. */
    private static final long STUCK_MILLIS = 3000;

    private final Settings settings;
    private final SSLContext tls;
    private final Supplier<Behavior<Void>> guardian;
    private final CountDownLatch ended = new CountDownLatch(1);
    /** Starts and ends actor systems, one at a time. */
    private final ScheduledExecutorService lifecycle = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("lifecycle").factory());

    private volatile @Nullable ActorSystem<Void> system;
    private volatile long uid;
    private volatile Optional<Hello.Cluster> cluster = Optional.empty();
    private volatile List<Hello.Member> members = List.of();
    private volatile boolean closing;
    private volatile boolean asked;

    /** @param guardian creates the root behavior of each new actor system */
    ActorSystems(Settings settings, SSLContext tls, Supplier<Behavior<Void>> guardian) {
        this.settings = settings;
        this.tls = tls;
        this.guardian = guardian;
    }

    /**
     * Starts an actor system.
     *
     * @throws RuntimeException if it cannot start; the agent retries a failed restart, but not a failed first start
     */
    void start() {
        cluster = Optional.empty();
        members = List.of();
        asked = false;
        ActorSystemSetup setup = ActorSystemSetup.create(
                BootstrapSetup.create(AkkaSettings.of(settings)),
                SSLEngineProviderSetup.create(owner -> new ArteryTls(tls)));
        ActorSystem<Void> started = ActorSystem.create(guardian.get(), "sfo", setup);
        uid = Cluster.get(started).selfMember().uniqueAddress().longUid();
        system = started;
        onLifecycle(ActorSystems::boundSilence, 0);
        started.getWhenTerminated().whenComplete((done, error) -> onLifecycle(this::systemEnded, 0));
    }

    /**
     * Sets a TCP timeout. Artery never writes to inbound connections, so it would not notice that a peer has lost
     * power.
     */
    private static void boundSilence() {
        if (!Native.isAvailable()) {
            return;
        }
        try {
            Native.boundOwnSilence(PEER_TCP_TIMEOUT);
        } catch (IOException e) {
            log.warn(
                    "cannot set a TCP timeout, so connections to peers that lose power will stay open: {}",
                    e.getMessage());
        }
    }

    private void systemEnded() {
        system = null;
        cluster = Optional.empty();
        members = List.of();
        if (closing) {
            ended.countDown();
        } else if (asked) {
            startAgain();
        } else {
            log.error("the actor system terminated unexpectedly; starting a new one");
            onLifecycle(this::startAgain, RETRY_MILLIS);
        }
    }

    private void startAgain() {
        try {
            start();
        } catch (RuntimeException e) {
            log.error("failed to start the actor system; retrying", e);
            onLifecycle(this::startAgain, RETRY_MILLIS);
        }
    }

    private void onLifecycle(Runnable task, long afterMillis) {
        try {
            var _ = lifecycle.schedule(task, afterMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("the agent has stopped", e);
        }
    }

    /** Restarts the actor system, unless a restart is already in progress. */
    void restart(String why) {
        ActorSystem<Void> now = system;
        onLifecycle(
                () -> {
                    if (now != null && isCurrent(now) && !closing && !asked) {
                        log.warn("restarting the actor system: {}", why);
                        asked = true;
                        cluster = Optional.empty();
                        now.terminate();
                        onLifecycle(() -> endStreams(now), STUCK_MILLIS);
                    }
                },
                0);
    }

    @SuppressWarnings("ReferenceEquality") // Actor systems compare by their path, which a restart does not change.
    private boolean isCurrent(ActorSystem<Void> candidate) {
        return candidate == system;
    }

    /**
     * Aborts Artery's streams by stopping their supervisor. At shutdown, Artery waits for its streams without a time
     * limit. A stream to a peer that has quarantined this system can last until TCP gives up, after a quarter of an
     * hour (akka-core#30326; Pekko added a limit in pekko#3317).
     */
    private void endStreams(ActorSystem<Void> ending) {
        if (isCurrent(ending)) {
            log.warn("the actor system is still waiting for its connections; aborting them");
            Adapter.toClassic(ending)
                    .actorSelection("/system/Materializers/StreamSupervisor-*")
                    .tell(PoisonPill.getInstance(), akka.actor.ActorRef.noSender());
            onLifecycle(() -> endStreams(ending), STUCK_MILLIS);
        }
    }

    /** The running actor system; empty during a restart. */
    Optional<ActorSystem<Void>> now() {
        return Optional.ofNullable(system);
    }

    /** The uid of the most recently started actor system. */
    long uid() {
        return uid;
    }

    Optional<Hello.Cluster> cluster() {
        return cluster;
    }

    /** Records the cluster that this agent belongs to, if any. */
    void joined(Optional<Hello.Cluster> now) {
        cluster = now;
    }

    List<Hello.Member> members() {
        return members;
    }

    /** Records the cluster's current members. */
    void sees(List<Hello.Member> now) {
        members = now;
    }

    /** Stops the actor system without a restart, and waits briefly for it to terminate. */
    void end() {
        closing = true;
        ActorSystem<Void> now = system;
        if (now == null) {
            ended.countDown();
        } else {
            now.terminate();
        }
        try {
            if (!ended.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                log.warn("the actor system did not stop within {}; continuing anyway", STOP_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        lifecycle.shutdownNow();
    }
}
