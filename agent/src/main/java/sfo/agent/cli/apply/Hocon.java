package sfo.agent.cli.apply;

import com.typesafe.config.ConfigUtil;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes maps, lists and scalars as HOCON, with each object of a list on one line. */
public final class Hocon {
    private static final Pattern BARE = Pattern.compile("(?!true|false|null|include)[A-Za-z][A-Za-z0-9_-]*");

    private Hocon() {}

    public static String document(Map<String, ?> entries) {
        StringBuilder text = new StringBuilder();
        entries.forEach((key, value) -> {
            if (value instanceof List<?> list && !list.isEmpty() && list.get(0) instanceof Map) {
                text.append("\n" + key + " = [\n");
                list.forEach(element -> text.append("  " + line(element) + "\n"));
                text.append("]\n");
            } else {
                text.append(key + " = " + line(value) + "\n");
            }
        });
        return text.toString();
    }

    static String line(@Nullable Object value) {
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(entry -> line(entry.getKey()) + " = " + line(entry.getValue()))
                    .collect(Collectors.joining(", ", "{ ", " }"));
        }
        if (value instanceof List<?> list) {
            return list.stream().map(Hocon::line).collect(Collectors.joining(", ", "[ ", " ]"));
        }
        return value instanceof String text && !BARE.matcher(text).matches()
                ? ConfigUtil.quoteString(text)
                : String.valueOf(value);
    }
}
