package sfo.agent.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import sfo.agent.cli.appliance.ApplianceSubcommands;
import sfo.agent.cli.backup.BackupCommands;
import sfo.agent.cli.failover.FailoverSubcommands;
import sfo.agent.cli.group.GroupCommands;
import sfo.agent.cli.iscsi.TargetCommands;
import sfo.agent.cli.service.ServiceSubcommands;
import sfo.agent.cli.share.ShareSubcommands;
import sfo.agent.cli.volume.CdpCommands;
import sfo.agent.cli.volume.SnapshotCommands;

/** The top-level commands, under the headings and in the order of {@code sfo -h}. */
final class CommandSections {
    private static final List<Section> SECTIONS = List.of(
            new Section("Status", ApplianceSubcommands.STATUS),
            new Section("Groups", List.of(GroupCommands.class, ExportCommand.class, ApplyCommand.class)),
            new Section("Failover and recovery", FailoverSubcommands.OPERATIONS),
            new Section("Shares and services", ShareSubcommands.ALL)
                    .and(List.of(TargetCommands.class))
                    .and(ServiceSubcommands.ALL),
            new Section(
                            "Volumes and backups",
                            List.of(
                                    CdpCommands.class,
                                    SnapshotCommands.class,
                                    BackupCommands.class,
                                    RestoreCommand.class))
                    .and(FailoverSubcommands.CHECKPOINTS),
            new Section("Setup and administration", ApplianceSubcommands.PLUGINS)
                    .and(List.of(SwitchCommands.class))
                    .and(ApplianceSubcommands.ADMINISTRATION)
                    .and(List.of(SupportBundleCommand.class, LauncherCommands.Agent.class)),
            new Section(
                    "Demo and help", List.of(LauncherCommands.Demo.class, VersionCommand.class, HelpCommand.class)));

    private record Section(String heading, List<Class<?>> commands) {
        Section and(List<Class<?>> more) {
            return new Section(
                    heading, Stream.concat(commands.stream(), more.stream()).toList());
        }

        String render(Help root) {
            Map<String, Help> listed = new LinkedHashMap<>(root.subcommands());
            listed.values()
                    .removeIf(help ->
                            !commands.contains(help.commandSpec().userObject().getClass()));
            return heading + ":\n" + root.commandList(listed);
        }
    }

    private CommandSections() {}

    static Stream<Class<?>> commands() {
        return SECTIONS.stream().flatMap(section -> section.commands().stream());
    }

    static String render(Help root) {
        return SECTIONS.stream().map(section -> section.render(root)).collect(Collectors.joining("\n"));
    }
}
