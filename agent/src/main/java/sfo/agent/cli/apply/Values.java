package sfo.agent.cli.apply;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.config.load.Section;
import sfo.protocol.model.Invalid;

/** Readers for the values of a group file. Each throws {@link Invalid} for a bad value. */
final class Values {
    private Values() {}

    static String text(Section object, String key) {
        return object.value(key, Function.identity()).orElse("");
    }

    static Optional<Boolean> flag(Section object, String key) {
        return object.value(
                key,
                text -> Set.of("true", "on", "yes")
                        .contains(
                                word("true", "false", "on", "off", "yes", "no").apply(text)));
    }

    static Optional<Integer> number(Section object, String key) {
        return object.value(key, Values::number);
    }

    static int number(String text) {
        if (!text.matches("\\d{1,10}") || Long.parseLong(text) > Integer.MAX_VALUE) {
            throw new Invalid("number", text, "a whole number");
        }
        return Integer.parseInt(text);
    }

    static Function<String, String> word(String... allowed) {
        return text -> {
            String word = text.toLowerCase(Locale.ROOT);
            if (!List.of(allowed).contains(word)) {
                throw new Invalid("value", text, Subcommand.oneOf(List.of(allowed)));
            }
            return word;
        };
    }

    static <E extends Enum<E>> Function<String, E> constant(Class<E> type) {
        String[] words = Stream.of(type.getEnumConstants()).map(Render::word).toArray(String[]::new);
        return word(words).andThen(word -> Enum.valueOf(type, word.toUpperCase(Locale.ROOT)));
    }

    static String absolutePath(String text) {
        if (!text.startsWith("/")) {
            throw new Invalid("path", text, "an absolute path");
        }
        return text;
    }
}
