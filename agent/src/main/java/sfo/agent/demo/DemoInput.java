package sfo.agent.demo;

import java.util.ArrayList;
import java.util.List;

/** Splits a line typed at the demo's prompt into arguments. */
final class DemoInput {
    private DemoInput() {}

    /**
     * White space separates arguments, except within single or double quotes.
     *
     * @throws IllegalArgumentException if a quote is not closed
     */
    static List<String> arguments(String line) {
        List<String> arguments = new ArrayList<>();
        StringBuilder argument = new StringBuilder();
        boolean started = false;
        char quote = 0;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (quote != 0) {
                if (c == quote) {
                    quote = 0;
                } else {
                    argument.append(c);
                }
            } else if (c == '"' || c == '\'') {
                quote = c;
                started = true;
            } else if (!Character.isWhitespace(c)) {
                argument.append(c);
                started = true;
            } else if (started) {
                arguments.add(argument.toString());
                argument.setLength(0);
                started = false;
            }
        }
        if (quote != 0) {
            throw new IllegalArgumentException("The closing " + quote + " is missing.");
        }
        if (started) {
            arguments.add(argument.toString());
        }
        return arguments;
    }
}
