package sfo.agent.membership;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.config.load.Settings;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.Introduction;

/**
 * Makes an appliance known to its peers. A new appliance learns of all existing appliances when it joins. It introduces
 * itself to a peer each time that peer starts, so a peer that was down during the join catches up. Both sides also
 * learn whether the addresses in their settings agree.
 */
public final class Introductions {
    private static final Logger log = LoggerFactory.getLogger(Introductions.class);

    private final PeerRegistry registry;
    private final HelloClient client;
    /** For each peer, the uid of its actor system at the last introduction. */
    private final Map<String, Long> told = new ConcurrentHashMap<>();

    public Introductions(PeerRegistry registry, HelloClient client) {
        this.registry = registry;
        this.client = client;
    }

    /**
     * Introduces this appliance to a peer that answered a hello, if necessary. Does not block. A failed introduction is
     * retried when the peer next answers.
     */
    public void sighted(HelloWatch.Sighting sighting) {
        sighting.hello()
                .ifPresent(hello -> registry.find(hello.appliance()).ifPresent(peer -> introduce(peer, hello.uid())));
    }

    private void introduce(Settings.Peer peer, long uid) {
        if (Objects.equals(told.put(peer.appliance(), uid), uid)) {
            return;
        }
        var _ = client.post(peer, Introduction.PATH, registry.self(), Introduction.Reply.class)
                .whenComplete((reply, error) -> {
                    if (error == null) {
                        registry.compare(peer.appliance(), reply.listed().orElseGet(registry::self), registry.self());
                        if (!reply.refusal().isEmpty()) {
                            log.warn(
                                    "{} does not accept this appliance as a peer: {}",
                                    peer.appliance(),
                                    reply.refusal());
                        }
                    } else if (error.getCause() instanceof PeerEndpoint.Unknown) {
                        log.info("{} does not learn peers, so its settings must list this appliance", peer.appliance());
                    } else {
                        log.info("cannot introduce this appliance to {} yet: {}", peer.appliance(), error.getMessage());
                        told.remove(peer.appliance(), uid);
                    }
                });
    }

    public PeerEndpoint<Introduction> endpoint() {
        return new PeerEndpoint<>(Introduction.PATH, Introduction.class, this::receive);
    }

    /** Handles a peer's introduction. The addresses of a known peer are never changed. */
    public synchronized Introduction.Reply receive(String caller, Introduction introduction) {
        if (!caller.equals(introduction.appliance())) {
            return new Introduction.Reply(
                    "the certificate of " + caller + " cannot introduce " + introduction.appliance());
        }
        try {
            if (registry.find(caller).isEmpty()) {
                if (registry.settings().joining().peersFile().isEmpty()) {
                    return new Introduction.Reply("its settings do not list " + caller + " under sfo.peers");
                }
                registry.add(PeerRegistry.peer(introduction));
            }
            Introduction listed =
                    PeerRegistry.introduction(registry.find(caller).orElseThrow());
            registry.compare(registry.settings().appliance(), listed, introduction);
            return new Introduction.Reply("", Optional.of(listed));
        } catch (Invalid e) {
            log.warn("refused {} as a peer: {}", caller, e.getMessage());
            return new Introduction.Reply(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            // Fail the request, so that the caller tries again.
            throw new UncheckedIOException("cannot record the peer " + caller, e);
        }
    }
}
