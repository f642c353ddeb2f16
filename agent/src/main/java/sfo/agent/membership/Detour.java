package sfo.agent.membership;

import akka.actor.typed.ActorSystem;
import akka.serialization.SerializationExtension;
import akka.serialization.SerializerWithStringManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.config.load.Settings;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.PeerMessage;
import sfo.protocol.peer.Relay;

/**
 * Carries peer messages over the storage network while a peer's heartbeats do not arrive through the cluster's
 * transport. Like that transport, it may lose or reorder messages. Heartbeats take both paths, so that each side
 * notices when a path starts to work. Thread-safe.
 */
public final class Detour {
    private static final Logger LOG = LoggerFactory.getLogger(Detour.class);
    /**
     * How long a peer must be silent before messages take the storage network. This is longer than the heartbeat
     * interval, but shorter than the time after which a peer's last heartbeat expires.
     */
    private static final long SILENCE = Duration.ofMillis(1_500).toNanos();

    private static final long RECENT = Timings.SILENT.toNanos();
    private static final int MOST_QUEUED = 64;
    private static final int MOST_BYTES = 16 << 20;

    /** The state of the detour to one peer. Times are System.nanoTime() values. */
    private static final class Route {
        final Deque<PeerMessage> queue = new ArrayDeque<>();
        long heardAt = System.nanoTime();
        long peerDeafUntil = heardAt;
        long worksUntil = heardAt;
        boolean sending;
    }

    private final Settings settings;
    private final HelloClient client;
    private final Supplier<Optional<ActorSystem<Void>>> system;
    private final Map<String, Route> routes = new HashMap<>();

    public Detour(Settings settings, HelloClient client, Supplier<Optional<ActorSystem<Void>>> system) {
        this.settings = settings;
        this.client = client;
        this.system = system;
    }

    private Route route(String appliance) {
        return routes.computeIfAbsent(appliance, name -> new Route());
    }

    public synchronized void heardDirectly(String appliance) {
        route(appliance).heardAt = System.nanoTime();
    }

    /**
     * Queues the message for the storage network if the detour is needed. Returns true if the caller can skip the
     * cluster's transport.
     */
    public synchronized boolean offer(Settings.Peer peer, PeerMessage message) {
        Route route = route(peer.appliance());
        long now = System.nanoTime();
        boolean heartbeat = message instanceof GroupMessage.Beat;
        boolean needed = now - route.heardAt > SILENCE || route.peerDeafUntil - now > 0;
        if (!needed || peer.mirrorAddress().equals(peer.host()) || !(heartbeat || route.worksUntil - now > 0)) {
            return false;
        }
        if (route.queue.size() == MOST_QUEUED) {
            route.queue.remove();
        }
        route.queue.add(message);
        flush(peer, route);
        return !heartbeat;
    }

    private void flush(Settings.Peer peer, Route route) {
        Optional<SerializerWithStringManifest> serializer = serializer();
        if (route.sending || route.queue.isEmpty() || serializer.isEmpty()) {
            return;
        }
        List<Relay.Envelope> messages = route.queue.stream()
                .map(message -> new Relay.Envelope(
                        serializer.get().manifest(message),
                        Base64.getEncoder().encodeToString(serializer.get().toBinary(message))))
                .toList();
        route.queue.clear();
        route.sending = true;
        Settings.Peer onStorage = new Settings.Peer(
                peer.appliance(),
                peer.mirrorAddress(),
                peer.port(),
                peer.helloPort(),
                peer.mirrorAddress(),
                peer.witness(),
                peer.fence());
        var _ = client.post(
                        onStorage,
                        Relay.PATH,
                        new Relay(System.nanoTime() - route.heardAt > SILENCE, messages),
                        Boolean.class)
                .whenComplete((taken, error) -> sent(peer, route, error == null && taken));
    }

    private synchronized void sent(Settings.Peer peer, Route route, boolean taken) {
        long now = System.nanoTime();
        if (taken && route.worksUntil - now <= 0) {
            LOG.info("reaching {} over the storage network", peer.appliance());
        }
        route.worksUntil = taken ? now + RECENT : now;
        route.sending = false;
        if (taken) {
            flush(peer, route);
        } else {
            route.queue.clear();
        }
    }

    /** @param receiver takes each message that a peer has relayed */
    public PeerEndpoint<Relay> endpoint(Consumer<PeerMessage> receiver) {
        return new PeerEndpoint<>(
                Relay.PATH, Relay.class, (caller, relay) -> receive(caller, relay, receiver), MOST_BYTES);
    }

    private boolean receive(String caller, Relay relay, Consumer<PeerMessage> receiver) {
        Optional<SerializerWithStringManifest> serializer = serializer();
        if (serializer.isEmpty() || settings.peer(caller).isEmpty()) {
            return false;
        }
        synchronized (this) {
            route(caller).peerDeafUntil = System.nanoTime() + (relay.deaf() ? RECENT : 0);
        }
        for (Relay.Envelope envelope : relay.messages()) {
            try {
                receiver.accept((PeerMessage) serializer
                        .get()
                        .fromBinary(Base64.getDecoder().decode(envelope.payload()), envelope.manifest()));
            } catch (IOException | IllegalArgumentException | ClassCastException e) {
                // The serializer also throws Jackson's IOExceptions, although it does not declare them.
                LOG.warn(
                        "{} relayed a message that cannot be read ({}): {}", caller, envelope.manifest(), e.toString());
            }
        }
        return true;
    }

    /** The serializer of all peer messages. It reads only the classes that the cluster accepts. */
    private Optional<SerializerWithStringManifest> serializer() {
        return system.get().map(now -> (SerializerWithStringManifest)
                SerializationExtension.get(now).findSerializerFor(new GroupMessage.AskDefinition("", "")));
    }
}
