package sfo.agent.boot;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.join.Renewals;
import sfo.agent.tls.CertificateRefused;
import sfo.agent.tls.WebCertificate;
import sfo.agent.web.Routes;
import sfo.agent.web.WebServer;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.SharedSettings;

/** The dashboard's HTTPS listener on the agent's own address. {@code sfo dashboard set --remote on} enables it. */
final class RemoteDashboard implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteDashboard.class);

    private final Settings settings;
    private final Renewals renewals;
    private final Routes routes;
    private final WebCertificate certificate;
    private volatile String readToken = "";
    private volatile Optional<Listener> listener = Optional.empty();

    private record Listener(Monitoring.Http http, WebServer server) {}

    RemoteDashboard(Settings settings, Renewals renewals, Routes routes) {
        this.settings = settings;
        this.renewals = renewals;
        this.routes = routes;
        this.certificate = new WebCertificate(settings.data());
    }

    /** Starts, changes or stops the listener, and renews its certificate. Returns its URL, or an empty string. */
    String follow(SharedSettings.Dashboard wanted) throws IOException {
        readToken = wanted.readToken();
        if (!wanted.remote()) {
            close();
            return "";
        }
        String host = settings.endpoint().host();
        InetSocketAddress address = new InetSocketAddress(Cidr.literal("address", host), wanted.port());
        if (settings.monitoring()
                .http()
                .map(Monitoring.Http::listen)
                .filter(own -> own.equals(address)
                        || (own.getPort() == wanted.port() && own.getAddress().isAnyLocalAddress()))
                .isPresent()) {
            throw new IOException("http.listen in its settings file already uses port " + wanted.port()
                    + "; remove that setting and restart the agent, or choose another --port");
        }
        Monitoring.Http http = new Monitoring.Http(
                address,
                WebCertificate.hostNames(settings.appliance(), wanted.domain()),
                Optional.empty(),
                Optional.of(certificate.files()));
        try {
            if (!certificate.isCurrent(
                    address.getAddress(), http.names(), settings.tls().authority(), Instant.now())) {
                certificate.renew(key -> renewals.obtainForWeb(key, wanted.domain()));
                close();
            }
        } catch (CertificateRefused e) {
            if (Files.exists(certificate.files().certificate())) {
                // Keep the old certificate while the issuer is down, so that the dashboard stays available.
                listen(http);
            }
            throw new IOException(
                    "cannot obtain the dashboard's certificate: " + e.getMessage()
                            + "\nStart the agent that has the CA's key. If none has it, use --remote off, and set http.certificate in the settings files",
                    e);
        }
        listen(http);
        String name = http.names().size() > 1 ? http.names().get(1) : Endpoints.host(host);
        return "https://" + name + ":" + wanted.port() + "/";
    }

    private void listen(Monitoring.Http http) throws IOException {
        if (listener.filter(running -> running.http().equals(http)).isEmpty()) {
            close();
            try {
                listener = Optional.of(new Listener(http, WebServer.start(http, () -> Optional.of(readToken), routes)));
            } catch (IOException e) {
                throw new IOException(
                        "cannot serve HTTPS on port " + http.listen().getPort() + ": " + e.getMessage(), e);
            }
            LOG.info("Serving the remote dashboard on {}", http.listen());
        }
    }

    @Override
    public void close() {
        listener.ifPresent(running -> running.server().close());
        listener = Optional.empty();
    }
}
