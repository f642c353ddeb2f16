package sfo.config.load;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An entry of {@code alerts.webhooks}. A prefix names the receiver's format, as in {@code discord+https://}.
 *
 * @param url without the prefix; it may contain secrets
 */
public record WebhookAddress(Format format, URI url) {
    static final String EXPECTED =
            "a list of http or https URLs in quotes, such as [ \"https://chat.example.com/hook\" ],"
                    + " each with an optional prefix slack+, mattermost+, discord+, teams+, gotify+ or ntfy+;"
                    + " an ntfy URL ends with its topic";

    private static final Pattern NTFY_PATH = Pattern.compile(".*/[-_A-Za-z0-9]{1,64}");

    public enum Format {
        /** The agent's own JSON format, used when the URL has no prefix. */
        JSON,
        SLACK,
        MATTERMOST,
        DISCORD,
        TEAMS,
        GOTIFY,
        NTFY;

        private String prefix() {
            return this == JSON ? "" : name().toLowerCase(Locale.ROOT) + "+";
        }
    }

    /** Parses an entry; empty if it is malformed. */
    public static Optional<WebhookAddress> parse(String text) {
        return Stream.of(Format.values())
                .filter(format ->
                        text.startsWith(format.prefix() + "http://") || text.startsWith(format.prefix() + "https://"))
                .findFirst()
                .flatMap(format -> url(text.substring(format.prefix().length()))
                        .filter(url -> format != Format.NTFY
                                || NTFY_PATH.matcher(url.getRawPath()).matches())
                        .map(url -> new WebhookAddress(format, url)));
    }

    private static Optional<URI> url(String text) {
        try {
            return Optional.of(new URI(text)).filter(url -> url.getHost() != null);
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }
}
