package sfo.agent.cli.share;

import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.protocol.control.Answer;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Share;

/** {@code sfo share usage}, and the same figures in the other listings. */
@Command(
        name = "usage",
        description = "List how much of its quota each share and home folder uses.",
        footer = {"", "Example: sfo share usage g1"})
final class ShareUsage extends Look.AtGroup {
    @Override
    protected Answer run() {
        return await(operations().shares().quotaUsage(known(group).name()));
    }

    @Override
    protected String render(Object body) {
        List<QuotaUsage> usage = Render.all(QuotaUsage.class, body);
        return usage.isEmpty() ? "No folder has a quota.\n" : table(usage, width());
    }

    /** Empty if the active appliance does not answer. */
    static List<QuotaUsage> ifKnown(Subcommand command, GroupDefinition group) {
        return Quota.of(group).isEmpty()
                ? List.of()
                : command.operations()
                        .shares()
                        .knownQuotaUsage(group.name())
                        .toCompletableFuture()
                        .join();
    }

    static List<QuotaUsage> of(Share share, List<QuotaUsage> all) {
        return all.stream().filter(usage -> usage.concerns(share)).toList();
    }

    static String table(List<QuotaUsage> usage, int width) {
        Table table = new Table("").row("SHARE", "FOLDER", "USED", "QUOTA");
        usage.forEach(folder -> table.row(
                folder.share(),
                folder.volume() + "/" + folder.path().replaceAll("\\p{Cc}", "?"),
                used(folder),
                ByteSizes.format(folder.limitBytes())));
        return table.text(width);
    }

    static String summary(List<QuotaUsage> usage) {
        return usage.stream()
                .max(Comparator.comparing((QuotaUsage folder) -> !folder.enforced())
                        .thenComparingLong(QuotaUsage::percent))
                .map(fullest -> (usage.size() > 1 ? "fullest of " + usage.size() + ": " : "used: ") + used(fullest))
                .orElse("");
    }

    private static String used(QuotaUsage folder) {
        return folder.enforced()
                ? ByteSizes.format(folder.usedBytes()) + " (" + folder.percent() + "%)"
                : "not limited";
    }
}
