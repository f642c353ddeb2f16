package sfo.agent.cli.render;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.Finding;
import sfo.agent.rules.readiness.Verdict;
import sfo.protocol.control.Views;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/** Renders checks, plans, liveness reports, checkpoints and the history of operations. */
public final class OperationTables {
    private OperationTables() {}

    /** Renders a check's report. The verdict is omitted, because the answer's text states it. */
    static String check(Views.CheckView check, int width) {
        Table passed = new Table("  ");
        check.passed().forEach(area -> passed.row("ok  ", area.area(), area.detail()));
        return passed.text(width)
                + Findings.report(check.reasons(), width)
                + check.dossier().map(d -> dossier(d, width)).orElse("");
    }

    /** @param undo whether the plan lists the steps that an undo reverts */
    public static String plan(Views.PlanView view, boolean undo, boolean verbose, int width) {
        Plan plan = view.plan();
        String what;
        if (undo) {
            what = plan.appliance() + " hands " + plan.group() + " over";
        } else if (plan.from().equals(plan.appliance())) {
            what = plan.appliance() + " starts " + plan.group();
        } else {
            what = plan.appliance() + " takes over " + plan.group() + " from " + plan.from();
        }
        String heading = "Plan " + view.hash() + ": " + what + " in about " + Render.millis(view.estimatedMillis())
                + view.fence()
                        .map(agent -> "\nFirst, " + plan.from() + " is fenced with " + agent
                                + " and must be confirmed off, unless a lease has stopped it.")
                        .orElse("");
        return new Table("").row(heading).text(width) + "\n"
                + (undo
                        ? release(plan, verbose, width) + "\nThen the other appliance starts " + plan.group() + ":\n\n"
                        : "")
                + steps(plan, verbose, width);
    }

    private static String release(Plan plan, boolean verbose, int width) {
        Table table = new Table("").row("PHASE", "STEP ON " + plan.appliance());
        for (Step step : plan.steps().reversed()) {
            if (!step.resource().isProof()) {
                table.row(Render.word(step.phase()), step.resource().reversal());
                table.note(verbose ? "id: " + step.id() : "");
            }
        }
        return table.text(width);
    }

    private static String steps(Plan plan, boolean verbose, int width) {
        List<String> ids = plan.steps().stream().map(Step::id).toList();
        Table table = new Table("").row("#", "PHASE", "AFTER", "STEP");
        for (Step step : plan.steps()) {
            table.row(
                    String.valueOf(ids.indexOf(step.id()) + 1),
                    Render.word(step.phase()),
                    ranges(step.after().stream()
                            .map(id -> ids.indexOf(id) + 1)
                            .sorted()
                            .toList()),
                    step.resource().action() + (step.essential() ? "" : " (failure is not fatal)"));
            table.note(verbose ? "id: " + step.id() : "");
        }
        return table.text(width);
    }

    /** Ascending numbers in the form {@code 1-3,7}. */
    private static String ranges(List<Integer> numbers) {
        return numbers.stream()
                .filter(first -> !numbers.contains(first - 1))
                .map(first -> {
                    int last = first;
                    while (numbers.contains(last + 1)) {
                        last++;
                    }
                    return last == first ? String.valueOf(first) : first + "-" + last;
                })
                .collect(Collectors.joining(","));
    }

    static String dossier(Views.DossierView dossier, int width) {
        Table table = new Table("  ").row("CHANNEL", "FINDING", "EVIDENCE");
        dossier.evidence().forEach(e -> table.row(e.channel(), findingLabel(e.finding()), e.detail()));
        boolean presumed = Verdict.DEAD.isOf(dossier) && !Finding.OFF.isIn(dossier.evidence());
        return "Liveness report for " + dossier.appliance() + ": " + dossier.verdict() + (presumed ? " or cut off" : "")
                + "\n" + table.text(width);
    }

    /** Renders the text below the live steps: the liveness report if no step ran, and the unresolved items. */
    static String outcome(Views.SagaView saga, int width) {
        StringBuilder text = new StringBuilder();
        if (saga.steps().isEmpty()) {
            saga.dossier().ifPresent(d -> text.append(dossier(d, width)));
        }
        return text + open(saga.openItems(), width);
    }

    private static String open(List<String> items, int width) {
        Table table = new Table("  ");
        items.forEach(item -> table.row("unresolved", item));
        return table.text(width);
    }

    public static String history(List<Views.SagaView> sagas, boolean verbose, int width) {
        if (sagas.isEmpty()) {
            return "";
        }
        Table table = new Table("").row("STARTED", "GROUP", "OPERATION", "STATE", "DURATION");
        StringBuilder details = new StringBuilder();
        for (Views.SagaView saga : sagas) {
            table.row(
                    saga.started().toString().replaceAll("\\.\\d+", ""),
                    saga.group(),
                    saga.kind(),
                    saga.state(),
                    saga.duration().map(Duration::toMillis).map(Render::millis).orElse("-"));
            table.note((saga.appliance().isEmpty() ? "" : "on " + saga.appliance() + ", ") + "by " + saga.operator()
                    + (saga.reason().isEmpty() ? "" : ": " + saga.reason()));
            if (verbose
                    && !(saga.steps().isEmpty()
                            && saga.openItems().isEmpty()
                            && saga.dossier().isEmpty())) {
                details.append('\n').append(detail(saga, width));
            }
        }
        return table.text(width) + details;
    }

    private static String detail(Views.SagaView saga, int width) {
        Table table = new Table("  ");
        for (Views.StepView step : saga.steps()) {
            table.row(
                    Render.word(step.phase()),
                    step.state(),
                    step.millis() + " ms",
                    step.title() + (step.detail().isEmpty() ? "" : " (" + step.detail() + ")"));
        }
        return saga.kind() + (saga.group().isEmpty() ? "" : " of " + saga.group())
                + (saga.claim().isNone() ? "" : ", generation " + saga.claim().generation()) + ", " + saga.id()
                + "\n" + saga.dossier().map(d -> dossier(d, width)).orElse("") + table.text(width)
                + open(saga.openItems(), width);
    }

    static String checkpoint(Views.CheckpointView checkpoint, int width) {
        Table table = new Table("").row("STEP", "PREVIOUS STATE");
        for (Map.Entry<String, Map<String, String>> step : new TreeMap<>(checkpoint.facts()).entrySet()) {
            table.row(step.getKey(), facts(step.getValue()));
        }
        return "Checkpoint of " + checkpoint.saga() + ", taken " + checkpoint.made() + "\n\n" + table.text(width);
    }

    private static String facts(Map<String, String> facts) {
        return facts.isEmpty()
                ? "not present"
                : String.join(
                        "\n",
                        new TreeMap<>(facts)
                                .entrySet().stream()
                                        .map(e -> e.getKey() + "=" + e.getValue())
                                        .toList());
    }

    private static String findingLabel(String finding) {
        return switch (finding) {
            case "SILENT" -> "no response";
            case "PROVES_NOTHING" -> "inconclusive";
            default -> finding.toLowerCase(Locale.ROOT);
        };
    }
}
