package sfo.agent.cli;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Explains a mistyped command or option and suggests the nearest valid names. */
final class Suggestions {
    private static final int MAX_SUGGESTIONS = 3;

    private Suggestions() {}

    /** The message for a parse error, followed by a line of suggestions if any name is close. */
    static String explain(ParameterException error) {
        CommandLine command = error.getCommandLine();
        List<String> unmatched = List.of();
        if (error instanceof UnmatchedArgumentException unknown) {
            unmatched = unknown.getUnmatched();
        } else if (error instanceof MissingParameterException) {
            // Look for a typo, because picocli reports a mistyped required option as missing.
            unmatched = command.getUnmatchedArguments();
        }
        if (!unmatched.isEmpty()) {
            String typed = unmatched.get(0);
            if (typed.startsWith("-")) {
                return unknownOption(command.getCommandSpec(), typed.replaceFirst("(?s)=.*", ""));
            }
            if (!command.getSubcommands().isEmpty()) {
                return unknownCommand(command.getCommandSpec(), typed);
            }
        }
        return String.valueOf(error.getMessage());
    }

    private static String unknownCommand(CommandSpec parent, String typed) {
        return "unknown command \"" + typed + "\""
                + didYouMean(
                        parent.qualifiedName() + " ",
                        nearest(typed, parent.subcommands().keySet()));
    }

    private static String unknownOption(CommandSpec command, String typed) {
        List<String> names = Stream.concat(
                        command.optionsMap().keySet().stream(), command.negatedOptionsMap().keySet().stream())
                .toList();
        return "unknown option \"" + typed + "\"" + didYouMean("", nearest(typed, names));
    }

    private static String didYouMean(String prefix, List<String> names) {
        return names.isEmpty()
                ? ""
                : names.stream()
                        .map(name -> prefix + name)
                        .collect(Collectors.joining(" or ", "\nDid you mean: ", "?"));
    }

    /** The names that start with the typed text or are within about one edit per three letters of it, nearest first. */
    private static List<String> nearest(String typed, Collection<String> names) {
        String text = bare(typed);
        int maxEdits = (text.length() + 1) / 3;
        return names.stream()
                .filter(name -> distance(text, bare(name)) <= maxEdits
                        || (text.length() > 1 && bare(name).startsWith(text)))
                .sorted(Comparator.comparingInt((String name) -> distance(text, bare(name))))
                .limit(MAX_SUGGESTIONS)
                .toList();
    }

    private static String bare(String name) {
        return name.replaceFirst("^-+", "").toLowerCase(Locale.ROOT);
    }

    /** Edit distance in which swapping two adjacent letters counts as one edit (optimal string alignment). */
    private static int distance(String a, String b) {
        int[][] edits = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int substitution = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                edits[i][j] = Math.min(substitution, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
                }
            }
        }
        return edits[a.length()][b.length()];
    }
}
