package sfo.agent.cli.render;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.agent.rules.definition.GroupSetting;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;

/** Renders views as text. Every method is a pure function of the view, the time and the terminal's width. */
public final class Render {
    private Render() {}

    /** Renders the body of an answer; empty if its type has no text form. */
    public static String any(Object body, Instant now, int width) {
        return switch (body) {
            case Views.GroupView group -> groupFully(group, now, width);
            case Views.CheckView check -> OperationTables.check(check, width);
            case Views.PlanView plan -> OperationTables.plan(plan, false, false, width);
            case Views.SagaView saga -> OperationTables.outcome(saga, width);
            case Views.DossierView dossier -> OperationTables.dossier(dossier, width);
            case Views.CheckpointView checkpoint -> OperationTables.checkpoint(checkpoint, width);
            case List<?> list when !list.isEmpty() -> list(list, now, width);
            default -> "";
        };
    }

    private static String list(List<?> list, Instant now, int width) {
        return switch (list.getFirst()) {
            case Views.MemberView _ -> Tables.members(all(Views.MemberView.class, list), false, now, width);
            case Views.BackupView _ -> Tables.backups(all(Views.BackupView.class, list), now, width);
            case Views.PluginView _ -> Tables.plugins(all(Views.PluginView.class, list), width);
            default -> list.stream().map(body -> any(body, now, width)).collect(Collectors.joining());
        };
    }

    /** The elements of an answer's body that is a list. */
    public static <T> List<T> all(Class<T> type, Object body) {
        return ((List<?>) body).stream().map(type::cast).toList();
    }

    private static String holder(Views.GroupView group) {
        return group.claim().isNone()
                ? "none"
                : group.claim().appliance() + (group.servedHere() ? " (this appliance)" : "");
    }

    static String operation(Views.SagaView saga, Instant now) {
        return saga.kind() + ", " + saga.state() + ", started " + age(saga.started(), now) + " ago";
    }

    public static String groupFully(Views.GroupView view, Instant now, int width) {
        Table table = new Table("  ")
                .row("active", holder(view) + ", generation " + view.claim().generation());
        definition(table, view.definition());
        view.operation().ifPresent(saga -> table.row("operation", operation(saga, now)));
        if (!view.waiting().isEmpty()) {
            table.row("waiting", view.waiting());
        }
        for (MirrorState mirror : view.mirrors()) {
            table.row("replica", mirror.volume() + ": " + MirrorTable.stateWithBar(mirror, false, now));
        }
        return "Group " + view.definition().name() + ": " + state(view) + "\n" + table.text(width)
                + Findings.report(view.reasons(), width);
    }

    private static Table definition(Table table, GroupDefinition group) {
        table.row("members", String.join(", ", group.members()) + "; home " + group.home());
        for (FailoverInterface slot : group.interfaces()) {
            table.row(slot.slot(), addresses(slot) + "  " + mac(slot.mac()));
            table.row("", "on " + nics(new TreeMap<>(slot.nics())));
            if (!slot.gateways().isEmpty()) {
                table.row(
                        "",
                        "gateway "
                                + String.join(
                                        ", ",
                                        slot.gateways().stream()
                                                .map(InetAddress::getHostAddress)
                                                .toList()));
            }
            slot.routes()
                    .forEach(r ->
                            table.row("", "route " + r.to() + " via " + r.via().getHostAddress()));
        }
        if (!group.witnesses().isEmpty()) {
            table.row("witnesses", String.join(", ", group.witnesses()));
        }
        group.tiebreaker()
                .ifPresent(share -> table.row("tie-breaker", share.url() + (share.guest() ? ", as a guest" : "")));
        group.lease().ifPresent(lease -> table.row("lease", lease(lease)));
        GroupSetting.changedIn(group).forEach(setting -> table.row(setting.key, setting.valueIn(group)));
        group.former().ifPresent(former -> table.row("previously", former(former)));
        group.volumes().forEach(v -> table.row("volume", v.name() + ", " + MirrorTable.size(v)));
        group.domain()
                .ifPresent(domain -> table.row(
                        "domain",
                        domain.realm() + " (" + domain.workgroup() + "), name servers "
                                + String.join(", ", domain.nameServers())));
        if (!group.byKernel().isEmpty()) {
            table.row(
                    "kernel servers",
                    group.byKernel().stream().map(KernelServer::word).collect(Collectors.joining(", ")));
        }
        if (!group.patterns().isEmpty()) {
            table.row("patterns", String.join(", ", group.patterns()));
        }
        if (!group.shares().isEmpty()) {
            table.row(
                    "shares",
                    String.join(
                            ", ",
                            group.shares().stream()
                                    .map(s -> s.name() + " (" + word(s.protocol()) + ")")
                                    .toList()));
        }
        group.targets()
                .forEach(t -> table.row(
                        "target",
                        t.name() + ", " + t.iqn() + ", "
                                + (t.luns().size() == 1 ? "1 LUN" : t.luns().size() + " LUNs")));
        group.services()
                .forEach(s -> table.row(
                        "auto-" + word(s.kind()),
                        s.name() + " of " + s.volume() + ", " + s.schedule() + " " + s.zone()
                                + (s.enabled() ? "" : ", disabled")));
        return table;
    }

    private static String lease(Lease lease) {
        return lease.seconds() + " s";
    }

    /**
     * Formats the previous quorum settings. They apply alongside the new settings until a majority has stored the
     * change.
     */
    private static String former(Terms former) {
        return (former.members().isEmpty() ? "" : "members " + String.join(", ", former.members()) + ", ")
                + (former.home().isEmpty() ? "" : "home " + former.home() + ", ") + "witnesses "
                + (former.witnesses().isEmpty() ? "none" : String.join(", ", former.witnesses()))
                + former.tiebreaker()
                        .map(share -> ", tie-breaker " + share.url())
                        .orElse("")
                + ", lease " + former.lease().map(Render::lease).orElse("none");
    }

    public static String summary(GroupDefinition group, int width) {
        return "\ngroup " + group.name() + "\n"
                + definition(new Table("  "), group).text(width) + "\n";
    }

    static String addresses(FailoverInterface slot) {
        return String.join(", ", slot.addresses().stream().map(Cidr::toString).toList());
    }

    static String mac(MacChoice choice) {
        return choice.mac()
                .map(m -> m + (choice.kind() == MacChoice.Kind.AUTOMATIC ? " (auto)" : ""))
                .orElse("each member's own MAC");
    }

    private static String nics(Map<String, Nic> nics) {
        List<String> texts = new ArrayList<>();
        nics.forEach((member, nic) -> texts.add(member + "=" + nic.text()));
        return String.join(", ", texts);
    }

    static String state(Views.GroupView group) {
        return group.moved() ? "MOVED" : group.state().name();
    }

    public static String answer(Answer answer, int width) {
        if (answer.exit() != ExitCode.DONE) {
            return Findings.error(answer, width);
        }
        String text = answer.text().isEmpty() ? "" : String.join("\n", Table.wrap(answer.text(), width, width)) + "\n";
        return text + Findings.report(answer.reasons(), width);
    }

    /** A line for each step. */
    public static String steps(List<Progress> steps, int width) {
        int phase = steps.stream().mapToInt(s -> phase(s).length()).max().orElse(0);
        StringBuilder text = new StringBuilder();
        for (Progress step : steps) {
            String millis = step.millis() > 0 ? step.millis() + " ms" : "";
            String line = String.format(
                    Locale.ROOT,
                    "%-" + Math.max(8, phase) + "s  %-8s %9s  %s",
                    phase(step),
                    state(step),
                    millis,
                    step.title());
            line += step.detail().isEmpty() ? "" : " (" + step.detail().replace('\n', ' ') + ")";
            // Truncate the line, because redrawing assumes one terminal line per step.
            text.append(line.length() < width ? line : line.substring(0, width - 1))
                    .append('\n');
        }
        return text.toString();
    }

    /**
     * The step's state for display. A revert is shown as running or done, because its title already describes the
     * reversal.
     */
    private static String state(Progress step) {
        return switch (step.state()) {
            case "undoing" -> "running";
            case "undone" -> "done";
            default -> step.state();
        };
    }

    private static String phase(Progress step) {
        int dot = step.step().indexOf('.');
        return dot < 0 ? step.step() : step.step().substring(0, dot);
    }

    /** Formats an age, such as {@code 850 ms}, {@code 42s}, {@code 4m}, {@code 3h 5m}, {@code 12d}. */
    public static String age(Instant since, Instant now) {
        return duration(Duration.between(since, now));
    }

    static String duration(Duration age) {
        if (age.isNegative()) {
            return "0s";
        }
        long seconds = age.toSeconds();
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3600) {
            return seconds / 60 + "m";
        }
        if (seconds < 86_400) {
            return seconds / 3600 + "h " + (seconds % 3600) / 60 + "m";
        }
        return seconds / 86_400 + "d";
    }

    public static String millis(long millis) {
        return millis < 1000 ? millis + " ms" : String.format(Locale.ROOT, "%.2f s", millis / 1000.0);
    }

    /** An enum constant as commands and files spell it. */
    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
