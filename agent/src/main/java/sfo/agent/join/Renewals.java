package sfo.agent.join;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.tls.CertificateRefused;
import sfo.agent.tls.CertificateSigner;
import sfo.agent.tls.Certificates;
import sfo.agent.tls.Tls;
import sfo.agent.tls.WebCertificate;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.RenewalRequest;
import sfo.protocol.peer.WebCertificateRequest;

/**
 * Obtains renewed certificates from the appliance that has the CA's key. On that appliance, this class also issues
 * them.
 */
public record Renewals(Settings settings, HelloClient client) {
    private static final Logger log = LoggerFactory.getLogger(Renewals.class);

    /** @param issuer the appliance that signed the certificates */
    public record Issued(String issuer, Certificates certificates) {}

    /** Obtains renewed certificates. Blocks for some seconds, and installs nothing. */
    public Issued obtain(Certificates current) throws CertificateRefused {
        RenewalRequest request = new RenewalRequest(
                Base64.getEncoder().encodeToString(current.own().getPublicKey().getEncoded()));
        return obtain(RenewalRequest.PATH, request, sign(settings.appliance(), request));
    }

    /** The certificate of this appliance's dashboard. Blocks for some seconds. */
    public Certificates obtainForWeb(PublicKey key, String domain) throws CertificateRefused {
        WebCertificateRequest request =
                new WebCertificateRequest(Base64.getEncoder().encodeToString(key.getEncoded()), domain);
        return obtain(
                        WebCertificateRequest.PATH,
                        request,
                        signWeb(settings.appliance(), settings.endpoint().host(), request))
                .certificates();
    }

    private Issued obtain(String path, Object request, RenewalRequest.Reply own) throws CertificateRefused {
        Map<String, CompletableFuture<RenewalRequest.Reply>> replies = new LinkedHashMap<>();
        replies.put(settings.appliance(), CompletableFuture.completedFuture(own));
        if (!own.refusal().isEmpty()) {
            settings.peers().forEach(peer -> replies.put(peer.appliance(), ask(peer, path, request)));
        }
        List<String> refusals = new ArrayList<>();
        for (Map.Entry<String, CompletableFuture<RenewalRequest.Reply>> entry : replies.entrySet()) {
            RenewalRequest.Reply reply = entry.getValue().join();
            if (reply.refusal().isEmpty()) {
                return new Issued(entry.getKey(), Certificates.decode(reply.certificate(), reply.authority()));
            }
            refusals.add(entry.getKey() + ": " + reply.refusal());
        }
        throw new CertificateRefused("no appliance could sign it\n" + String.join("\n", refusals));
    }

    private CompletableFuture<RenewalRequest.Reply> ask(Settings.Peer peer, String path, Object request) {
        return client.post(peer, path, request, RenewalRequest.Reply.class)
                .exceptionally(error ->
                        RenewalRequest.Reply.refused(describe(Objects.requireNonNullElse(error.getCause(), error))));
    }

    private static String describe(Throwable cause) {
        if (cause instanceof PeerEndpoint.Unknown) {
            return "runs an older release that cannot issue this certificate; upgrade it";
        }
        return cause instanceof ConnectException ? "cannot connect to its agent" : "no answer (" + cause + ")";
    }

    public PeerEndpoint<RenewalRequest> endpoint() {
        return new PeerEndpoint<>(RenewalRequest.PATH, RenewalRequest.class, this::answer);
    }

    public PeerEndpoint<WebCertificateRequest> webEndpoint() {
        return new PeerEndpoint<>(
                WebCertificateRequest.PATH,
                WebCertificateRequest.class,
                (caller, request) -> settings.server(caller)
                        .map(peer -> signWeb(caller, peer.host(), request))
                        .orElseGet(() ->
                                RenewalRequest.Reply.refused("does not know " + caller + " as a peer that can serve")));
    }

    private RenewalRequest.Reply answer(String caller, RenewalRequest request) {
        if (settings.peer(caller).isEmpty()) {
            log.warn("refused to renew the certificate of {}, which is not a peer", caller);
            return RenewalRequest.Reply.refused("does not know " + caller + " as a peer");
        }
        return sign(caller, request);
    }

    private RenewalRequest.Reply sign(String appliance, RenewalRequest request) {
        return sign(
                appliance,
                key -> CertificateSigner.renew(key, settings.tls().authority(), appliance, request.publicKey()));
    }

    private RenewalRequest.Reply signWeb(String appliance, String host, WebCertificateRequest request) {
        return sign(appliance, key -> {
            List<String> names = new ArrayList<>(List.of(host));
            names.addAll(WebCertificate.hostNames(appliance, request.domain()));
            return CertificateSigner.signWeb(key, settings.tls().authority(), names, request.publicKey());
        });
    }

    private interface Signing {
        CertificateSigner.Renewed with(Path authorityKey) throws HostException;
    }

    private RenewalRequest.Reply sign(String appliance, Signing signing) {
        Optional<Path> key = settings.joining().authorityKey();
        if (key.isEmpty()) {
            return RenewalRequest.Reply.refused("does not have the CA's key (join.authority-key is not set)");
        }
        try {
            Tls.checkAuthorityKey(key.get(), settings.tls().authority());
            CertificateSigner.Renewed renewed = signing.with(key.get());
            log.info("issued a certificate to {}", appliance);
            return new RenewalRequest.Reply(renewed.certificate(), renewed.authority(), "");
        } catch (IOException | HostException | Invalid e) {
            log.warn("cannot issue a certificate to {}: {}", appliance, e.getMessage());
            return RenewalRequest.Reply.refused(Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
    }
}
