package sfo.agent.monitor;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.Notice;
import sfo.config.load.WebhookAddress;

/**
 * Formats a message for a webhook service, so that the service does not interpret its text as markup, links or
 * mentions.
 */
final class WebhookBodies {
    /**
     * The size limit of a message's text. It leaves room for the markup within Discord's 2,000 characters, the lowest
     * limit of all receivers.
     */
    private static final int MOST_BYTES = 1_900;

    private static final int MOST_TITLE_BYTES = 200;
    private static final int MOST_CARD_LINES = 50;
    private static final String ZERO_WIDTH_SPACE = "\u200b";

    private WebhookBodies() {}

    /** @param body is sent as JSON */
    record Post(URI url, Object body) {}

    static Post of(WebhookAddress address, Message message) {
        URI url = address.url();
        String title = shortened(message.title(), MOST_TITLE_BYTES);
        String text = shortened(message.text(), MOST_BYTES);
        return switch (address.format()) {
            case JSON -> new Post(url, message);
            case SLACK ->
                new Post(
                        url,
                        Map.of(
                                "text",
                                        text.replace("&", "&amp;")
                                                .replace("<", "&lt;")
                                                .replace(">", "&gt;"),
                                "mrkdwn", false,
                                "unfurl_links", false));
            // Replace "<", because Mattermost rewrites Slack-style links and mentions even inside a code block.
            case MATTERMOST ->
                new Post(url, Map.of("text", codeBlock(message.text().replace("<", "\u2039"))));
            case DISCORD ->
                new Post(
                        url,
                        Map.of("content", codeBlock(message.text()), "allowed_mentions", Map.of("parse", List.of())));
            case TEAMS -> new Post(url, card(text));
            case GOTIFY ->
                new Post(
                        url,
                        Map.of(
                                "title",
                                title,
                                "message",
                                text,
                                "priority",
                                priority(message, 8, 5, 2),
                                "extras",
                                Map.of("client::display", Map.of("contentType", "text/plain"))));
            case NTFY -> ntfy(url, title, text, priority(message, 5, 3, 2));
        };
    }

    private static int priority(Message message, int critical, int warning, int other) {
        if (message.state() == Notice.State.CLEARED || message.severity() == Alert.Severity.INFO) {
            return other;
        }
        return message.severity() == Alert.Severity.CRITICAL ? critical : warning;
    }

    private static String codeBlock(String text) {
        return "```\n" + shortened(text.replace("``", "`" + ZERO_WIDTH_SPACE + "`" + ZERO_WIDTH_SPACE), MOST_BYTES)
                + "\n```";
    }

    /** Builds a card with a TextRun, which unlike a TextBlock does not interpret Markdown. */
    private static Object card(String text) {
        List<?> lines = Stream.of(text.split("\n+", MOST_CARD_LINES))
                .map(line ->
                        Map.of("type", "RichTextBlock", "inlines", List.of(Map.of("type", "TextRun", "text", line))))
                .toList();
        Map<String, Object> card = Map.of("type", "AdaptiveCard", "version", "1.2", "body", lines);
        return Map.of(
                "type",
                "message",
                "attachments",
                List.of(Map.of("contentType", "application/vnd.microsoft.card.adaptive", "content", card)));
    }

    /**
     * Builds an ntfy request. ntfy accepts JSON only at its root URL, so the topic moves from the URL into the body.
     */
    private static Post ntfy(URI url, String title, String text, int priority) {
        String path = url.getRawPath();
        int topic = path.lastIndexOf('/') + 1;
        URI root = URI.create(url.getScheme() + "://" + url.getRawAuthority() + path.substring(0, topic)
                + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()));
        return new Post(
                root, Map.of("topic", path.substring(topic), "title", title, "message", text, "priority", priority));
    }

    /** Shortens the text by cutting out its middle. The end is kept because it has the command to run. */
    private static String shortened(String text, int mostBytes) {
        if (bytes(text) <= mostBytes) {
            return text;
        }
        int[] all = text.codePoints().toArray();
        for (int half = Math.min(all.length, mostBytes) / 2; ; half -= 10) {
            String shorter = new String(all, 0, half) + " [...] " + new String(all, all.length - half, half);
            if (bytes(shorter) <= mostBytes) {
                return shorter;
            }
        }
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
