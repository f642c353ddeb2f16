package sfo.agent.cli.share;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/**
 * Collects messages about shares. If many messages differ only in paths, names and numbers, it shows just the first
 * few.
 */
final class LikeMessages {
    private static final int SHOWN = 3;
    private static final Pattern PARTICULARS = Pattern.compile("\"[^\"]*\"|\\S*[/0-9]\\S*|\\S+\\.\\S+");

    /** The names of the shares, grouped by message pattern and then by exact text. */
    private final Map<String, Map<String, List<String>>> series = new LinkedHashMap<>();

    void add(String share, String text) {
        series.computeIfAbsent(PARTICULARS.matcher(text).replaceAll("*"), any -> new LinkedHashMap<>())
                .computeIfAbsent(text, any -> new ArrayList<>())
                .add(share);
    }

    /** @param line receives the names of the shares and their message */
    void forEach(boolean all, BiConsumer<String, String> line) {
        for (Map<String, List<String>> texts : series.values()) {
            int shown = all || texts.size() <= SHOWN + 1 ? texts.size() : SHOWN;
            texts.entrySet().stream()
                    .limit(shown)
                    .forEach(text -> line.accept(names(text.getValue(), all), text.getKey()));
            if (shown < texts.size()) {
                line.accept((texts.size() - shown) + " more", "like the last; to list them, add -v");
            }
        }
    }

    private static String names(List<String> shares, boolean all) {
        return all || shares.size() <= SHOWN + 1
                ? String.join(", ", shares)
                : String.join(", ", shares.subList(0, SHOWN)) + " and " + (shares.size() - SHOWN)
                        + " more (-v lists them)";
    }
}
