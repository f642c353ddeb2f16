package sfo.agent.join;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.tls.CertificateSigner;
import sfo.agent.tls.Tls;
import sfo.config.load.PeersFile;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.Introduction;
import sfo.protocol.peer.JoinRequest;

/**
 * Issues and redeems join tokens on the appliance that has the CA's key. The join port is open only while a token is
 * valid.
 */
public final class JoinService implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(JoinService.class);
    /** The port stays open this long after the last token is gone, so that the last answer is delivered. */
    private static final Duration LINGER = Duration.ofSeconds(10);

    private final PeerRegistry registry;
    private final Settings settings;
    private final Path authorityKey;
    private final TokenStore tokens;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("join-port").factory());
    private final AtomicReference<@Nullable JoinListener> listener = new AtomicReference<>();

    private JoinService(PeerRegistry registry, Clock clock) {
        this.registry = registry;
        this.settings = registry.settings();
        this.authorityKey = settings.joining().authorityKey().orElseThrow();
        this.tokens = new TokenStore(settings, clock);
    }

    /** Starts the service. A failure is only logged, because it must not keep the agent from serving its groups. */
    public static JoinService start(PeerRegistry registry, Clock clock) {
        JoinService service = new JoinService(registry, clock);
        try {
            if (!service.tokens.valid().isEmpty()) {
                service.listen();
            }
        } catch (IOException e) {
            log.error("appliances cannot join: {}", e.getMessage());
        }
        return service;
    }

    /** @param replaces a known peer that may join again with a new key */
    public synchronized JoinToken.Issued issue(Duration validity, Optional<String> replaces) throws IOException {
        if (replaces.isPresent() && registry.find(replaces.get()).isEmpty()) {
            throw new Invalid(
                    "--replace",
                    replaces.get(),
                    "one of the peers "
                            + settings.peers().stream()
                                    .map(Settings.Peer::appliance)
                                    .toList());
        }
        Tls.checkAuthorityKey(authorityKey, settings.tls().authority());
        listen();
        return tokens.issue(validity, replaces);
    }

    /** Revokes all tokens, and returns how many were still valid. */
    public synchronized int revokeAll() throws IOException {
        int revoked = tokens.remove(entry -> true);
        stopListening();
        return revoked;
    }

    /**
     * Redeems a token and signs the new appliance's certificate. A refusal leaves the token valid, so that the operator
     * can correct a name or an address.
     */
    synchronized JoinRequest.Grant admit(JoinRequest request) throws JoinRefused {
        try {
            TokenStore.Entry token = tokens.find(request.secret())
                    .orElseThrow(() -> new JoinRefused("the token is unknown, already used, revoked or expired; on "
                            + settings.appliance() + ", run: sfo token create"));
            Introduction joiner = request.appliance();
            check(joiner, token.replaces());
            String certificate = CertificateSigner.renew(
                            authorityKey, settings.tls().authority(), joiner.appliance(), request.publicKey())
                    .certificate();
            tokens.remove(token::equals);
            if (token.replaces().isEmpty()) {
                registry.add(PeerRegistry.peer(joiner));
            }
            log.info("issued a certificate to {} at {}", joiner.appliance(), joiner.host());
            List<Introduction> peers = Stream.concat(
                            Stream.of(registry.self()),
                            settings.peers().stream().map(PeerRegistry::introduction))
                    .filter(peer -> !peer.appliance().equals(joiner.appliance()))
                    .toList();
            return new JoinRequest.Grant(certificate, peers, settings.witnesses());
        } catch (Invalid e) {
            throw new JoinRefused(String.valueOf(e.getMessage()), e);
        } catch (IOException | HostException e) {
            log.error("cannot complete a join", e);
            throw new JoinRefused(settings.appliance() + " cannot complete the join; see its agent's log", e);
        }
    }

    private void check(Introduction joiner, Optional<String> replaces) throws JoinRefused {
        if (replaces.isPresent()) {
            Introduction known = PeerRegistry.introduction(registry.find(replaces.get())
                    .orElseThrow(() -> new JoinRefused(replaces.get() + " is no longer a peer")));
            if (!known.equals(joiner)) {
                throw new JoinRefused("the token is only for --name " + known.appliance() + " --address " + known.host()
                        + " --mirror-address " + known.mirrorAddress() + " --port " + known.port() + " --hello-port "
                        + known.helloPort() + (known.witness() ? " --witness" : ""));
            }
        } else if (registry.find(joiner.appliance()).isPresent()) {
            throw new JoinRefused(joiner.appliance() + " has already joined; if it was reinstalled, on "
                    + settings.appliance() + ", run: sfo token create --replace " + joiner.appliance());
        } else {
            PeersFile.check(settings, PeerRegistry.peer(joiner));
        }
    }

    private synchronized void listen() throws IOException {
        if (listener.get() != null) {
            return;
        }
        try {
            listener.set(new JoinListener(settings, this::admit));
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + settings.endpoint().host() + ":"
                            + settings.joining().port() + " (sfo.join.port): " + e.getMessage(),
                    e);
        }
        later(this::checkTokens);
    }

    private synchronized void checkTokens() {
        later(hasTokens() ? this::checkTokens : this::stopUnlessNeeded);
    }

    private synchronized void stopUnlessNeeded() {
        if (hasTokens()) {
            later(this::checkTokens);
        } else {
            stopListening();
        }
    }

    private boolean hasTokens() {
        try {
            return !tokens.valid().isEmpty();
        } catch (IOException e) {
            log.error("cannot read the join tokens; closing the join port", e);
            return false;
        }
    }

    private void later(Runnable task) {
        var _ = timer.schedule(task, LINGER.toSeconds(), TimeUnit.SECONDS);
    }

    private void stopListening() {
        JoinListener open = listener.getAndSet(null);
        if (open != null) {
            open.stop();
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        stopListening();
    }
}
