package sfo.agent.cli.appliance;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.config.load.Monitoring;
import sfo.config.load.WebhookAddress;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.SharedSettings;

@Command(
        name = "set",
        description = {
            "Set the alert channels of all appliances. No agent has to be restarted.",
            "The channels replace those of an earlier sfo alert set. Channels in a settings file are used in addition."
        },
        footer = {
            "",
            "Examples:",
            "  sfo alert set --webhook ntfy+https://ntfy.example.com/storage",
            "  sfo alert set --mail-to ops@example.com --mail-server smtp.example.com",
            "  sfo alert set --heartbeat https://hc.example.com/ping/storage",
            "  sfo alert set --off"
        })
final class AlertSet extends SharedSettingsCommand {
    record Body(boolean changed, List<SharedSettingsOperations.Outcome> appliances) {}

    @Option(
            names = "--webhook",
            paramLabel = "URL",
            description =
                    "Post alerts to this URL. A prefix selects the format: slack+, mattermost+, discord+, teams+, gotify+ or ntfy+. Can be repeated.")
    List<String> webhooks = new ArrayList<>();

    @Option(
            names = "--webhook-file",
            paramLabel = "FILE",
            description =
                    "Read webhook URLs from FILE, one on each line, which keeps them out of the process list. It must have mode 0600.")
    @Nullable
    String webhookFile;

    @Option(
            names = "--mail-to",
            paramLabel = "ADDRESS",
            description = "Send alerts to this mail address. Can be repeated.")
    List<String> to = new ArrayList<>();

    @Option(names = "--mail-from", paramLabel = "ADDRESS", description = "The sender. Default: the first recipient.")
    @Nullable
    String from;

    @Option(names = "--mail-server", paramLabel = "HOST", description = "The SMTP server. Default: localhost.")
    @Nullable
    String server;

    @Option(
            names = "--mail-port",
            paramLabel = "PORT",
            description = "Its port. Default: 25, or 587 with starttls and 465 with tls.")
    @Nullable
    Integer port;

    @Option(
            names = "--mail-security",
            paramLabel = "none|starttls|tls",
            description = "Its encryption. Default: starttls with --mail-user, otherwise none.")
    @Nullable
    String security;

    @Option(names = "--mail-user", paramLabel = "NAME", description = "Log in to the server as this user.")
    @Nullable
    String user;

    @Option(
            names = "--mail-password",
            paramLabel = "FILE",
            description = "A file with mode 0600 that contains the user's password.")
    @Nullable
    String passwordFile;

    @Option(
            names = "--heartbeat",
            paramLabel = "URL|off",
            description =
                    "Request this URL of a dead man's switch every 30 s while the groups are served. Setting only this keeps the channels, and setting only channels keeps this.")
    @Nullable
    String heartbeat;

    @Option(names = "--off", description = "Remove the channels and the heartbeat.")
    boolean off;

    @Override
    protected Answer run() {
        SharedSettings.Alerts alerts;
        try {
            alerts = new SharedSettings.Alerts(urls(), mail(), Optional.empty());
        } catch (HostException e) {
            throw new Session.Usage(String.valueOf(e.getMessage()));
        }
        boolean channels = !alerts.equals(SharedSettings.Alerts.NONE);
        if ((channels || heartbeat != null) == off) {
            throw new Session.Usage("expected --webhook, --webhook-file, --mail-to or --heartbeat, or else only --off");
        }
        Optional<String> url = heartbeatUrl();
        UnaryOperator<SharedSettings.Alerts> change = before -> {
            SharedSettings.Alerts kept = channels || off ? alerts : before;
            return new SharedSettings.Alerts(
                    kept.webhooks(), kept.mail(), heartbeat != null || off ? url : before.heartbeat());
        };
        SharedSettingsOperations.Result result =
                await(operations().sharedSettings().change(change, UnaryOperator.identity()));
        return answer(
                result,
                off
                        ? "The channels were removed."
                        : channels
                                ? "The channels are set. To try them, run: sfo alert test"
                                : url.isPresent() ? "The heartbeat is set." : "The heartbeat is off.",
                new Body(
                        result.changed(),
                        result.appliances().stream()
                                .map(one -> new SharedSettingsOperations.Outcome(one.appliance(), "", one.problem()))
                                .toList()));
    }

    private Optional<String> heartbeatUrl() {
        Optional<String> url = Optional.ofNullable(heartbeat).filter(text -> !text.equals("off"));
        if (url.isPresent()
                && url.flatMap(WebhookAddress::parse)
                        .filter(address -> address.format() == WebhookAddress.Format.JSON)
                        .isEmpty()) {
            throw new Session.Usage("--heartbeat: expected an http or https URL, or off");
        }
        return url;
    }

    private List<String> urls() throws HostException {
        List<String> urls = new ArrayList<>(webhooks);
        if (webhookFile != null) {
            SecretFile.lines(session().console.file(webhookFile)).stream()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .forEach(urls::add);
        }
        for (int i = 0; i < urls.size(); i++) {
            if (WebhookAddress.parse(urls.get(i)).isEmpty()) {
                // Leave the URL out of the message, because it may contain a secret.
                throw new Session.Usage(
                        "webhook " + (i + 1) + ": expected an http or https URL, with an optional prefix slack+,"
                                + " mattermost+, discord+, teams+, gotify+ or ntfy+; an ntfy URL ends with its topic");
            }
        }
        return urls.stream().distinct().toList();
    }

    private Optional<SharedSettings.Mail> mail() throws HostException {
        if (to.isEmpty()) {
            if (Stream.of(from, server, port, security, user, passwordFile).anyMatch(Objects::nonNull)) {
                throw new Session.Usage(
                        "--mail-to is missing: expected a recipient, because other mail options are given");
            }
            return Optional.empty();
        }
        if ((user == null) != (passwordFile == null)) {
            throw new Session.Usage("--mail-user and --mail-password must be given together");
        }
        String encryption = Objects.requireNonNullElse(security, user == null ? "none" : "starttls");
        Integer usualPort = Map.of("none", 25, "starttls", 587, "tls", 465).get(encryption);
        if (usualPort == null || (user != null && encryption.equals("none"))) {
            throw new Invalid(
                    "--mail-security",
                    encryption,
                    user == null
                            ? "none, starttls or tls"
                            : "starttls or tls, so that the password is not sent in clear text");
        }
        String host = Objects.requireNonNullElse(server, "localhost");
        if (!host.matches("[A-Za-z0-9_.-]+|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*")) {
            throw new Invalid("--mail-server", host, "a host name or address; give a port with --mail-port");
        }
        return Optional.of(new SharedSettings.Mail(
                host,
                port("--mail-port", Objects.requireNonNullElse(port, usualPort)),
                encryption.toUpperCase(Locale.ROOT),
                from == null ? mailbox("--mail-to", to.get(0)) : mailbox("--mail-from", from),
                to.stream().map(address -> mailbox("--mail-to", address)).toList(),
                Objects.requireNonNullElse(user, ""),
                passwordFile == null
                        ? ""
                        : SecretFile.firstLine(session().console.file(passwordFile))));
    }

    private static String mailbox(String option, String address) {
        if (!Monitoring.Mail.ADDRESS.matcher(address).matches()) {
            throw new Invalid(option, address, "one mail address, such as ops@example.com");
        }
        return address;
    }

    @Override
    protected String render(Object body) {
        return table(((Body) body).appliances());
    }
}
