package sfo.agent.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.config.load.PeersFile;
import sfo.config.load.Settings;
import sfo.ops.exec.Durable;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.Introduction;

/** The peers of a running agent: those that it loaded, and those that join later. Peers are never removed. Thread-safe. */
public final class PeerRegistry {
    private static final Logger log = LoggerFactory.getLogger(PeerRegistry.class);

    private final List<Settings.Peer> peers;
    private final Settings settings;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    private final Map<String, Reason> mismatches = new ConcurrentSkipListMap<>();

    public PeerRegistry(Settings loaded) {
        peers = new CopyOnWriteArrayList<>(loaded.peers());
        settings = loaded.withPeers(Collections.unmodifiableList(peers));
    }

    /** The settings, whose list of peers is always current. */
    public Settings settings() {
        return settings;
    }

    /** The listener must not block. */
    public void whenAdded(Runnable listener) {
        listeners.add(listener);
    }

    public Optional<Settings.Peer> find(String appliance) {
        return settings.peer(appliance);
    }

    /**
     * Records a new peer on disk, and then starts to use it.
     *
     * @throws Invalid if it is malformed or conflicts with a known appliance
     */
    public synchronized void add(Settings.Peer peer) throws IOException {
        PeersFile.check(settings, peer);
        Path file = settings.joining().peersFile().orElseThrow(() -> new IOException("sfo.join.peers-file is not set"));
        String text = (Files.readString(file).stripTrailing() + "\n").stripLeading() + PeersFile.line(peer);
        Durable.write(file, text.getBytes(StandardCharsets.UTF_8));
        peers.add(peer);
        log.info("{} at {} is now a peer", peer.appliance(), peer.host());
        listeners.forEach(Runnable::run);
    }

    /**
     * Compares an appliance's actual addresses with its entry in the settings of appliance {@code where}, and records
     * or clears the mismatch.
     */
    void compare(String where, Introduction listed, Introduction actual) {
        String key = where + " " + actual.appliance();
        PeerAddresses.mismatch(where, listed, actual)
                .ifPresentOrElse(
                        found -> {
                            log.warn("{}; {}", found.text(), found.mend());
                            mismatches.put(key, found);
                        },
                        () -> mismatches.remove(key));
    }

    /** The address mismatches found in the latest introductions with the peers. */
    public List<Reason> mismatches() {
        return List.copyOf(mismatches.values());
    }

    public Introduction self() {
        Settings.Endpoint at = settings.endpoint();
        return new Introduction(
                settings.appliance(),
                at.host(),
                at.port(),
                at.helloPort(),
                settings.mirrorAddress(),
                settings.witness());
    }

    public static Introduction introduction(Settings.Peer peer) {
        return new Introduction(
                peer.appliance(), peer.host(), peer.port(), peer.helloPort(), peer.mirrorAddress(), peer.witness());
    }

    public static Settings.Peer peer(Introduction of) {
        return new Settings.Peer(
                of.appliance(),
                of.host(),
                of.port(),
                of.helloPort(),
                of.mirrorAddress(),
                of.witness(),
                Optional.empty());
    }
}
