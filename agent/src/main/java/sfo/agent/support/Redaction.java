package sfo.agent.support;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Removes secrets from text that other programs or people wrote, such as logs and reasons. This is the second line of
 * defence: files that hold secrets are never added to a bundle.
 */
final class Redaction {
    static final String REMOVED = "[removed]";

    /** The minimum length of a secret to redact. Shorter values, such as "1" or "-v", occur everywhere by chance. */
    private static final int SHORTEST = 6;

    /** Patterns that match secrets. The text of capture group 1 is kept, and the rest is redacted. */
    private static final List<Pattern> PATTERNS = List.of(
            Pattern.compile("(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----)[A-Za-z0-9+/=\\s|\\\\]*"),
            Pattern.compile("(sfo1-)[0-9a-f]{32}\\S*"),
            Pattern.compile("(?i)(https?://)[^\\s\"]+"),
            Pattern.compile("(?i)((?:passw(?:or)?d|secret|token)[ \\t]*=[ \\t]*)(?:\"[^\"\\n]*\"|\\S+)"),
            Pattern.compile("(?i)(Authorization: \\w+ )\\S+"));

    private final List<String> secrets;

    Redaction(Collection<String> secrets) {
        // Longest first, because one value may contain another.
        this.secrets = secrets.stream()
                .map(String::strip)
                .filter(secret -> secret.length() >= SHORTEST)
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
    }

    String text(String text) {
        String result = text;
        for (String secret : secrets) {
            result = result.replace(secret, REMOVED);
        }
        for (Pattern pattern : PATTERNS) {
            result = pattern.matcher(result).replaceAll("$1" + REMOVED);
        }
        return result;
    }

    /** Redacts the string values in place, so that the document stays valid. */
    JsonNode json(JsonNode node) {
        if (node instanceof ObjectNode object) {
            object.properties().forEach(field -> field.setValue(json(field.getValue())));
        } else if (node instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, json(array.get(i)));
            }
        }
        return node.isTextual() ? TextNode.valueOf(text(node.asText())) : node;
    }
}
