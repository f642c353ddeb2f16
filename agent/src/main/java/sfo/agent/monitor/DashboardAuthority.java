package sfo.agent.monitor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.agent.membership.HelloClient;
import sfo.agent.tls.CertificateRefused;
import sfo.agent.tls.CertificateSigner;
import sfo.agent.tls.Certificates;
import sfo.agent.tls.Tls;
import sfo.agent.tls.WebCertificate;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.protocol.model.Cidr;
import sfo.protocol.peer.RenewalRequest.Reply;

/**
 * Obtains the CA certificate for browsers from the appliance that has the CA's key. It has the subject and key of the
 * cluster's CA, so it verifies the same dashboards, but its name constraints permit nothing else. The methods block.
 */
record DashboardAuthority(Settings settings, HelloClient client) {
    static final String PATH = "/dashboard-authority";

    record Request(String domain) {}

    /** Returns the certificate in PEM form. */
    String obtain(String domain) throws CertificateRefused {
        Reply reply = issue(domain);
        List<String> refusals = new ArrayList<>(List.of(settings.appliance() + ": " + reply.refusal()));
        for (Settings.Peer peer : settings.peers()) {
            if (!reply.refusal().isEmpty()) {
                reply = client.post(peer, PATH, new Request(domain), Reply.class)
                        .exceptionally(error -> Reply.refused(HelloClient.describe(error)))
                        .join();
                refusals.add(peer.appliance() + ": " + reply.refusal());
            }
        }
        if (!reply.refusal().isEmpty()) {
            throw new CertificateRefused("no appliance could sign it\n" + String.join("\n", refusals));
        }
        return WebCertificate.forBrowsers(
                Certificates.decode(reply.certificate(), reply.authority()).own(),
                Certificates.read(settings.tls().authority()));
    }

    Reply issue(String domain) {
        Optional<Path> key = settings.joining().authorityKey();
        if (key.isEmpty()) {
            return Reply.refused("does not have the CA's key (join.authority-key is not set)");
        }
        Map<String, String> hosts = new TreeMap<>();
        settings.servers().forEach(peer -> hosts.put(peer.appliance(), peer.host()));
        if (!settings.witness()) {
            hosts.put(settings.appliance(), settings.endpoint().host());
        }
        List<String> names = new ArrayList<>();
        hosts.forEach((appliance, host) -> {
            var address = Cidr.literal("host", host);
            names.add(address.getHostAddress() + "/" + address.getAddress().length * Byte.SIZE);
            names.addAll(WebCertificate.hostNames(appliance, domain));
        });
        try {
            Tls.checkAuthorityKey(key.get(), settings.tls().authority());
            var signed = CertificateSigner.constrain(key.get(), settings.tls().authority(), names);
            return new Reply(signed.certificate(), signed.authority(), "");
        } catch (IOException | HostException e) {
            return Reply.refused(String.valueOf(e.getMessage()));
        }
    }
}
