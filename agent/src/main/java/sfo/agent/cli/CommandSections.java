package sfo.agent.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import sfo.agent.cli.appliance.AlertCommands;
import sfo.agent.cli.appliance.CertCommands;
import sfo.agent.cli.appliance.DashboardCommands;
import sfo.agent.cli.appliance.SetupCommands;
import sfo.agent.cli.appliance.StatusCommands;
import sfo.agent.cli.appliance.TokenCommands;
import sfo.agent.cli.backup.BackupCommands;
import sfo.agent.cli.failover.DrillCommand;
import sfo.agent.cli.failover.FailoverCommand;
import sfo.agent.cli.failover.HistoryCommands;
import sfo.agent.cli.failover.MoveCommands;
import sfo.agent.cli.failover.RecoveryCommands;
import sfo.agent.cli.group.GroupCommands;
import sfo.agent.cli.iscsi.TargetCommands;
import sfo.agent.cli.service.JobCommands;
import sfo.agent.cli.service.UnitCommands;
import sfo.agent.cli.share.AuditCommand;
import sfo.agent.cli.share.DomainCommands;
import sfo.agent.cli.share.ListClients;
import sfo.agent.cli.share.ShareCommands;
import sfo.agent.cli.share.UserCommands;
import sfo.agent.cli.volume.SnapshotCommands;
import sfo.agent.cli.volume.VolumeCommands;

/** The top-level commands, under the headings and in the order of {@code sfo -h}. */
final class CommandSections {
    private static final List<Section> SECTIONS = List.of(
            new Section(
                    "Status", StatusCommands.Status.class, StatusCommands.Members.class, StatusCommands.Watch.class),
            new Section("Groups", GroupCommands.class, ExportCommand.class, ApplyCommand.class),
            new Section(
                    "Failover and recovery",
                    RecoveryCommands.Check.class,
                    RecoveryCommands.PlanVerb.class,
                    DrillCommand.class,
                    FailoverCommand.class,
                    RecoveryCommands.Undo.class,
                    MoveCommands.Move.class,
                    MoveCommands.Adopt.class,
                    MoveCommands.Maintenance.class,
                    RecoveryCommands.Resume.class,
                    RecoveryCommands.Resolve.class,
                    HistoryCommands.History.class),
            new Section(
                    "Shares, jobs and services",
                    ShareCommands.class,
                    UserCommands.class,
                    DomainCommands.class,
                    ListClients.class,
                    AuditCommand.class,
                    TargetCommands.class,
                    UnitCommands.class,
                    JobCommands.class),
            new Section(
                    "Volumes and backups",
                    VolumeCommands.class,
                    SnapshotCommands.class,
                    BackupCommands.class,
                    RestoreCommand.class,
                    HistoryCommands.Checkpoint.class),
            new Section(
                    "Setup and administration",
                    StatusCommands.Plugin.class,
                    SwitchCommands.class,
                    SetupCommands.Init.class,
                    SetupCommands.Join.class,
                    TokenCommands.class,
                    AlertCommands.class,
                    DashboardCommands.class,
                    CertCommands.class,
                    SupportBundleCommand.class,
                    LauncherCommands.Agent.class),
            new Section("Demo and help", LauncherCommands.Demo.class, VersionCommand.class, HelpCommand.class));

    private record Section(String heading, List<Class<?>> commands) {
        Section(String heading, Class<?>... commands) {
            this(heading, List.of(commands));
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
