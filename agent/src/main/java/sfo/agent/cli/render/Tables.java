package sfo.agent.cli.render;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.protocol.control.Views;
import sfo.protocol.model.ByteSizes;

/** Renders members, NICs, config backups and plugins as tables. */
public final class Tables {
    private Tables() {}

    public static String members(List<Views.MemberView> members, boolean verbose, Instant now, int width) {
        Table table = new Table("").row("MEMBER", "STATE", "LAST SEEN", "ADDRESS", "ROLE");
        for (Views.MemberView member : members) {
            table.row(
                    member.appliance(),
                    member.state(),
                    member.self()
                            ? "(local)"
                            : member.lastSeen()
                                    .map(t -> Render.age(t, now) + " ago")
                                    .orElse("never"),
                    verbose ? member.address() : member.address().replaceFirst("^akka://[^@]*@", ""),
                    String.join(
                            ", ",
                            Stream.of(member.witness() ? "witness" : "", member.leader() ? "leader" : "")
                                    .filter(word -> !word.isEmpty())
                                    .toList()));
        }
        return table.text(width);
    }

    public static String surveys(List<Views.SurveyView> surveys, int width) {
        Table table = new Table("  ").row("MEMBER", "NIC", "LINK", "MAC", "USE", "ADDRESSES");
        for (Views.SurveyView survey : surveys) {
            for (Views.NicView nic : survey.nics()) {
                table.row(
                        survey.appliance(),
                        nic.device(),
                        nic.carrier() ? "up" : "down",
                        nic.mac(),
                        nic.use(),
                        String.join(" ", nic.addresses()));
            }
        }
        return table.text(width);
    }

    static String backups(List<Views.BackupView> backups, Instant now, int width) {
        Table table = new Table("").row("APPLIANCE", "NUMBER", "STORED ON", "AGE", "SIZE", "SHA-256", "VALID");
        for (Views.BackupView backup : backups) {
            table.row(
                    backup.appliance(),
                    String.valueOf(backup.sequence()),
                    backup.keptBy(),
                    Render.age(backup.made(), now),
                    ByteSizes.format(backup.bytes()),
                    backup.sha256().substring(0, Math.min(12, backup.sha256().length())),
                    backup.good() ? "yes" : "NO: " + backup.detail());
        }
        return table.text(width);
    }

    static String plugins(List<Views.PluginView> plugins, int width) {
        Table table = new Table("").row("PLUGIN", "FAMILY", "VERSION", "USABLE");
        Map<String, List<String>> missing = new LinkedHashMap<>();
        for (Views.PluginView plugin : plugins) {
            table.row(
                    plugin.name(),
                    plugin.family(),
                    plugin.version().isEmpty() ? "-" : plugin.version(),
                    plugin.usable() ? "yes" : "no");
            plugin.lacks()
                    .forEach(lack -> missing.computeIfAbsent(lack, any -> new ArrayList<>())
                            .add(plugin.name()));
        }
        Table causes = new Table("  ");
        missing.forEach((lack, names) -> causes.row(String.join(", ", names) + ": " + lack));
        return table.text(width) + (missing.isEmpty() ? "" : "\nMissing:\n" + causes.text(width));
    }
}
