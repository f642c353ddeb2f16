package sfo.agent.membership;

import java.net.ConnectException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.alert.Boots;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.config.load.Settings;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.Hello;

/** Polls every peer's hello endpoint for the life of the JVM, and keeps the latest results. */
public final class HelloWatch implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(HelloWatch.class);

    /** The interval between polls. */
    public enum Pace {
        /** The agent is searching for a cluster. */
        LOOKING(200),
        LISTENING(1_000),
        /** Every peer is a reachable cluster member, so heartbeats reveal changes sooner than polling does. */
        TOGETHER(20_000);

        private final long millis;

        Pace(long millis) {
            this.millis = millis;
        }
    }

    /**
     * The result of one hello.
     *
     * @param hello empty if there was no answer
     * @param refused whether the host refused the connection
     * @param silence why there is no answer; "" if there is one
     */
    public record Sighting(String appliance, Instant at, Optional<Hello> hello, boolean refused, String silence) {}

    private final List<Settings.Peer> peers;
    private final HelloClient client;
    private final Map<String, Sighting> latest = new ConcurrentHashMap<>();
    private final Map<String, PeerResponse> lastSeen = new ConcurrentHashMap<>();
    private final Map<String, Boots> boots = new ConcurrentHashMap<>();
    private final Map<String, Long> heardAt = new ConcurrentHashMap<>();
    private final Map<String, Boolean> underWay = new ConcurrentHashMap<>();
    private final List<Consumer<Sighting>> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledThreadPoolExecutor clock;
    private volatile Pace pace = Pace.LOOKING;
    private @Nullable ScheduledFuture<?> next;

    public HelloWatch(List<Settings.Peer> peers, HelloClient client) {
        this.peers = peers;
        this.client = client;
        clock = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name("hello-watch").factory());
    }

    /** Polls now, and periodically from then on. */
    public void start() {
        try {
            clock.execute(this::round);
        } catch (RejectedExecutionException e) {
            log.debug("closed", e);
        }
    }

    /** Changes the interval. A shorter one takes effect at once. */
    public void pace(Pace wanted) {
        Pace before = pace;
        pace = wanted;
        if (wanted.compareTo(before) < 0) {
            start();
        }
    }

    /** The newest result for a peer; empty before the first. */
    public Optional<Sighting> latest(String appliance) {
        return Optional.ofNullable(latest.get(appliance));
    }

    /** Adds a listener for all future results. It runs on the client's threads and must not block. */
    public void add(Consumer<Sighting> listener) {
        listeners.add(listener);
    }

    public void remove(Consumer<Sighting> listener) {
        listeners.remove(listener);
    }

    /** An appliance's last response to a hello. */
    public Optional<PeerResponse> lastSeen(String appliance) {
        return Optional.ofNullable(lastSeen.get(appliance));
    }

    /** Whether two machines have recently answered as this appliance. */
    public boolean isDuplicated(String appliance) {
        return boots.getOrDefault(appliance, Boots.NONE).isDuplicated(System.nanoTime());
    }

    /** Records a group's message from an appliance, on either network. */
    public void heard(String appliance) {
        heardAt.put(appliance, System.nanoTime());
    }

    /**
     * Whether an appliance's messages are arriving. The cluster may still report the appliance as unreachable, because
     * the failure detector lags by many seconds and does not use the storage network.
     */
    public boolean isHeard(String appliance) {
        Long at = heardAt.get(appliance);
        return at != null && System.nanoTime() - at < Timings.SILENT.toNanos();
    }

    /** Runs only on the scheduler's thread. */
    private void round() {
        if (next != null) {
            next.cancel(false);
        }
        peers.forEach(this::ask);
        try {
            next = clock.schedule(this::round, pauseMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("closed", e);
        }
    }

    private long pauseMillis() {
        boolean allAnswer = peers.stream()
                .allMatch(peer ->
                        latest(peer.appliance()).flatMap(Sighting::hello).isPresent());
        return allAnswer ? pace.millis : Math.min(pace.millis, Pace.LISTENING.millis);
    }

    private void ask(Settings.Peer peer) {
        if (underWay.putIfAbsent(peer.appliance(), true) == null) {
            var _ = client.ask(peer).whenComplete((hello, error) -> {
                underWay.remove(peer.appliance());
                note(peer.appliance(), hello, error);
            });
        }
    }

    private void note(String appliance, @Nullable Hello hello, @Nullable Throwable error) {
        Throwable cause = error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
        String silence = cause == null ? "" : describe(cause);
        Sighting sighting = new Sighting(
                appliance, Instant.now(), Optional.ofNullable(hello), cause instanceof ConnectException, silence);
        Sighting before = latest.put(appliance, sighting);
        if (hello != null) {
            lastSeen.put(appliance, new PeerResponse(Instant.now(), System.nanoTime()));
            boots.put(
                    appliance,
                    boots.getOrDefault(appliance, Boots.NONE).after(hello.bootIdentity(), System.nanoTime()));
        }
        if (before == null || !before.silence().equals(silence)) {
            log.info("hello {}: {}", appliance, silence.isEmpty() ? "responding" : "not responding: " + silence);
        }
        listeners.forEach(listener -> listener.accept(sighting));
    }

    private static String describe(Throwable cause) {
        String message = cause.getMessage();
        if (cause instanceof ConnectException) {
            return message == null ? "connection refused" : message;
        }
        return message == null ? cause.getClass().getSimpleName() : message;
    }

    @Override
    public void close() {
        clock.shutdownNow();
        client.close();
    }
}
