package sfo.agent.cli.apply;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Builds the arguments of a command, so that a value that begins with a dash is not parsed as an option. */
final class Arguments {
    private final List<String> words = new ArrayList<>();

    /** @param names valid names, which follow the subcommand */
    Arguments(String subcommand, String... names) {
        words.addAll(List.of(subcommand.split(" ")));
        words.addAll(List.of(names));
    }

    /** Adds an option. Repeats it for each element of a list or map, and omits it for false or an empty string. */
    Arguments with(String option, Object value) {
        if (value instanceof Collection<?> values) {
            values.forEach(each -> with(option, each));
        } else if (value instanceof Map<?, ?> map) {
            map.forEach((key, each) -> with(option, key + "=" + each));
        } else if (value instanceof Boolean flag) {
            if (flag) {
                words.add("--" + option);
            }
        } else if (!value.equals("")) {
            words.add("--" + option + "=" + value);
        }
        return this;
    }

    List<String> list() {
        return List.copyOf(words);
    }
}
