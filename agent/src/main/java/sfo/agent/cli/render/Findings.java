package sfo.agent.cli.render;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Renders reasons and their remedies, either as part of a report or as the evidence of an error. */
final class Findings {
    /**
     * Matches the space between two clauses of a remedy. A remedy can contain any shell command, so its lines are
     * wrapped only between clauses, and never inside quotes.
     */
    private static final Pattern CLAUSE =
            Pattern.compile("(?<=[;,:])(?<!run:) (?!run:)(?=[^\"]*(?:\"[^\"]*\"[^\"]*)*$)");

    private static final String HINT = "hint: ";
    private static final String MARGIN = " ".repeat(8);

    private Findings() {}

    /** Each reason with its severity, code and remedy. */
    static String report(List<Reason> reasons, int width) {
        StringBuilder text = new StringBuilder();
        for (Reason reason : reasons) {
            String severity = switch (reason.weight()) {
                case BLOCKS -> "FAIL";
                case LOSSY -> "LOSS";
                case WARNS -> "WARN";
            };
            text.append(paragraph("  " + severity + "  ", MARGIN, reason.code() + ": " + reason.text(), width))
                    .append(hint(MARGIN, reason.mend(), width));
        }
        return text.toString();
    }

    /**
     * Renders an error. The summary stays on one line, so that it can be searched for and a command in it can be
     * copied.
     */
    static String error(Answer answer, int width) {
        StringBuilder text = new StringBuilder();
        for (String line : answer.text().lines().toList()) {
            String prefix = text.length() == 0 ? "error: " : line.startsWith(HINT) || line.startsWith(" ") ? "" : "  ";
            text.append(prefix).append(line).append('\n');
        }
        // For an unknown or a taken name, the summary has already said everything.
        List<Reason> reasons = answer.reasons().stream()
                .filter(reason -> answer.exit() != ExitCode.USAGE
                        || !ReasonCode.anyOf(ReasonCode.NOT_FOUND, ReasonCode.ALREADY_EXISTS)
                                .test(reason))
                .toList();
        for (int i = 0; i < reasons.size(); i++) {
            Reason reason = reasons.get(i);
            // Consecutive reasons with the same remedy share one hint.
            boolean repeated =
                    i + 1 < reasons.size() && reasons.get(i + 1).mend().equals(reason.mend());
            String severity = switch (reason.weight()) {
                case BLOCKS -> "";
                case LOSSY -> " (data loss)";
                case WARNS -> " (warning)";
            };
            text.append(paragraph("  ", "    ", reason.code() + severity + ": " + reason.text(), width))
                    .append(repeated ? "" : hint("", reason.mend(), width));
        }
        return text.toString();
    }

    private static String paragraph(String first, String others, String text, int width) {
        return first + String.join("\n" + others, Table.wrap(text, width - first.length(), width - others.length()))
                + "\n";
    }

    private static String hint(String margin, String remedy, int width) {
        if (remedy.isEmpty()) {
            return "";
        }
        List<String> lines = new ArrayList<>();
        for (String clause : CLAUSE.split(remedy, -1)) {
            int last = lines.size() - 1;
            if (last < 0) {
                lines.add(margin + HINT + clause);
            } else if (lines.get(last).length() + 1 + clause.length() <= width) {
                lines.set(last, lines.get(last) + " " + clause);
            } else {
                lines.add(margin + " ".repeat(HINT.length()) + clause);
            }
        }
        return String.join("\n", lines) + "\n";
    }
}
