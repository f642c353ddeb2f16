package sfo.config.load;

import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The settings of the HTTP server and of alerts.
 *
 * @param webhooks URLs as in {@link WebhookAddress}, which may contain secrets
 * @param command a program and its arguments; empty if there is none
 * @param volumeFullPercent the usage at which a volume is nearly full
 */
public record Monitoring(
        Optional<Http> http, List<URI> webhooks, Optional<Mail> mail, List<String> command, int volumeFullPercent) {
    public static final Monitoring OFF = new Monitoring(Optional.empty(), List.of(), Optional.empty(), List.of(), 90);

    /** @param names the host names by which clients may address the server, in lower case */
    public record Http(
            InetSocketAddress listen, List<String> names, Optional<Path> tokenFile, Optional<Identity> tls) {}

    /** PEM files. The certificate may be followed by its chain. */
    public record Identity(Path certificate, Path key) {}

    public enum Security {
        NONE,
        STARTTLS,
        TLS
    }

    public record Mail(
            String server, int port, Security security, String from, List<String> to, Optional<Login> login) {
        public static final Pattern ADDRESS = Pattern.compile("[\\w.!#$%&'*+/=?^`{|}~-]+@[A-Za-z0-9.-]+");
    }

    public record Login(String user, Path passwordFile) {}

    public boolean isOn() {
        return http.isPresent() || !webhooks.isEmpty() || mail.isPresent() || !command.isEmpty();
    }
}
