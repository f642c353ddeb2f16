package sfo.config.load;

import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.protocol.model.Cidr;

/** Reads the {@code http} and {@code alerts} sections of a settings file. */
final class MonitoringSections {
    private static final Pattern LISTEN = Pattern.compile("(?:\\[(.+)]|([^:]+)):(\\d{1,5})");
    private static final String LISTEN_FORM = "an address and a port in quotes, such as \"127.0.0.1:7802\"";
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9_.:-]+");
    private static final Pattern MAILBOX = Monitoring.Mail.ADDRESS;
    private static final Pattern LINE = Pattern.compile(".+");
    private static final String HIDDEN = "(not shown)";

    private MonitoringSections() {}

    static Monitoring read(Section http, Section alerts) {
        Monitoring monitoring = new Monitoring(
                http(http),
                webhooks(alerts),
                mail(alerts.section("mail")),
                command(alerts),
                alerts.number("volume-full-percent", 1, 100, "a percentage, 1 to 100"));
        http.unknownKeys();
        alerts.unknownKeys();
        return monitoring;
    }

    private static Optional<Monitoring.Http> http(Section section) {
        List<String> names = section.texts("names", HOST, "a list of host names, such as [ nas1.example.com ]").stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .toList();
        Optional<Path> token = section.optionalPath("token-file");
        Optional<Monitoring.Identity> tls = section.hasAny("certificate", "key")
                ? Optional.of(new Monitoring.Identity(section.path("certificate"), section.path("key")))
                : Optional.empty();
        Optional<InetSocketAddress> listen = section.has("listen") ? listen(section) : Optional.empty();
        if (listen.filter(at -> !at.getAddress().isLoopbackAddress()).isPresent()
                && (token.isEmpty() || tls.isEmpty())) {
            section.problem(
                    "listen", "a loopback address, unless http.certificate, http.key and http.token-file are all set");
        }
        return listen.map(at -> new Monitoring.Http(at, names, token, tls));
    }

    private static Optional<InetSocketAddress> listen(Section section) {
        Matcher parts = LISTEN.matcher(section.word("listen", LISTEN, LISTEN_FORM));
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            int port = Integer.parseInt(parts.group(3));
            String host = Objects.requireNonNullElseGet(parts.group(1), () -> parts.group(2));
            if (port > 0) {
                return Optional.of(new InetSocketAddress(
                        Cidr.literal("listen", host.equals("localhost") ? "127.0.0.1" : host), port));
            }
            section.problem("listen", LISTEN_FORM);
        } catch (IllegalArgumentException e) {
            section.problem("listen", LISTEN_FORM);
        }
        return Optional.empty();
    }

    private static List<URI> webhooks(Section section) {
        List<URI> urls = new ArrayList<>();
        for (String text : section.secretTexts("webhooks", WebhookAddress.EXPECTED)) {
            if (WebhookAddress.parse(text).isPresent()) {
                urls.add(URI.create(text));
            } else {
                section.problem("webhooks", WebhookAddress.EXPECTED, HIDDEN);
            }
        }
        return List.copyOf(urls);
    }

    private static List<String> command(Section section) {
        String expected = "a list of a program's absolute path and its arguments, such as [ /usr/local/bin/notify ]";
        List<String> argv = section.secretTexts("command", expected);
        if (!argv.isEmpty() && (!argv.get(0).startsWith("/") || argv.get(0).contains("="))) {
            section.problem("command", expected, argv.get(0));
        }
        return argv;
    }

    private static Optional<Monitoring.Mail> mail(Section section) {
        String server = section.word("server", HOST, "a host name or address");
        int port = section.port("port");
        String security = section.word("security", Pattern.compile("none|starttls|tls"), "none, starttls or tls");
        Optional<String> from = section.has("from")
                ? Optional.of(section.word("from", MAILBOX, "a mail address in quotes"))
                : Optional.empty();
        List<String> to =
                section.texts("to", MAILBOX, "a list of mail addresses in quotes, such as [ \"ops@example.com\" ]");
        Optional<Monitoring.Login> login = section.hasAny("user", "password-file")
                ? Optional.of(
                        new Monitoring.Login(section.word("user", LINE, "a user name"), section.path("password-file")))
                : Optional.empty();
        if (login.isPresent() && security.equals("none")) {
            section.problem("security", "starttls or tls, so that the password is not sent in clear text");
        }
        if (!section.has("to") && (from.isPresent() || login.isPresent() || !server.equals("localhost"))) {
            section.problem("to", "a list of recipients, because other mail settings are given");
        }
        section.unknownKeys();
        return to.isEmpty() || security.isEmpty()
                ? Optional.empty()
                : Optional.of(new Monitoring.Mail(
                        server,
                        port,
                        Monitoring.Security.valueOf(security.toUpperCase(Locale.ROOT)),
                        from.orElse(to.get(0)),
                        to,
                        login));
    }
}
