package sfo.agent.cli;

import java.nio.file.InvalidPathException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.config.load.Section;
import sfo.config.load.SettingsErrors;
import sfo.config.load.StandaloneFile;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Timings;

/** Decides which appliance runs a command. */
final class ForwardingRoute {
    /**
     * The list of commands that are forwarded to the active appliance. It excludes those that destroy a group or a
     * volume, that take over a group, or that read the host's own configuration.
     */
    static final List<String> FORWARDED = List.of(
            "apply",
            "audit",
            "clients",
            "group set",
            "group add",
            "group remove",
            "group replace",
            "share create",
            "share set",
            "share close",
            "share usage",
            "share reopen",
            "share end-grace",
            "share destroy",
            "user add",
            "user import",
            "user passwd",
            "user set",
            "user remove",
            "domain join",
            "domain leave",
            "target create",
            "target set",
            "target grow",
            "target resolve",
            "target destroy",
            "service add",
            "service remove",
            "job create",
            "job set",
            "job run",
            "job adopt",
            "job enable",
            "job disable",
            "job destroy",
            "snapshot create",
            "snapshot mount",
            "snapshot unmount",
            "snapshot restore",
            "snapshot abandon",
            "snapshot destroy",
            "volume create",
            "volume grow");

    private static final List<String> SILENT = List.of("unreachable", "down", "absent");

    private ForwardingRoute() {}

    static boolean allows(List<String> arguments) {
        List<String> rewritten = Aliases.rewrite(arguments);
        return FORWARDED.stream()
                .anyMatch(name -> Collections.indexOfSubList(rewritten, List.of(name.split(" "))) == 0);
    }

    /** The group's active appliance, or the home of a new group. Empty if the command runs here. */
    static Optional<String> of(List<String> arguments, Session session) {
        if (!allows(arguments)) {
            return Optional.empty();
        }
        try {
            CommandLine.ParseResult parsed = CommandRunner.parse(arguments);
            if (parsed.isUsageHelpRequested()) {
                return Optional.empty();
            }
            Views.StatusView status =
                    session.await(session.operations().appliance().status());
            List<String> names = positionals(parsed);
            Optional<String> appliance = parsed.commandSpec().name().equals("apply")
                    ? StandaloneFile.read(session.console.file(names.get(0)), file -> forFile(file, status))
                    : active(group -> isNamed(group, parsed.commandSpec().qualifiedName(), names), status);
            // Do not forward to an appliance that is down. While it is down, the standby accepts some changes itself.
            return appliance.filter(name -> status.members().stream()
                    .anyMatch(member ->
                            member.appliance().equals(name) && !member.self() && responds(member, session.now())));
        } catch (CommandLine.ParameterException
                | SettingsErrors
                | InvalidPathException
                | Session.NotReady
                | CompletionException e) {
            // Run the command locally, where it meets the same error and reports it.
            return Optional.empty();
        }
    }

    /** Why this appliance does not run a command that {@code caller} has forwarded; empty if it does. */
    static Optional<String> refusal(String caller, List<String> arguments, Session session) {
        try {
            List<GroupDefinition> groups = session
                    .await(session.operations().appliance().status())
                    .groups()
                    .stream()
                    .map(Views.GroupView::definition)
                    .toList();
            return groups.stream()
                    .filter(group -> !group.members().contains(caller))
                    .filter(group -> affected(CommandRunner.parse(arguments), session.console, groups)
                            .test(group))
                    .findFirst()
                    .map(group -> caller + " is not a member of group " + group.name());
        } catch (CommandLine.ParameterException
                | SettingsErrors
                | InvalidPathException
                | Session.NotReady
                | CompletionException e) {
            return Optional.of("cannot tell whether " + caller + " is a member of the group: " + e.getMessage());
        }
    }

    /** A command whose group cannot be told from its arguments counts as affecting every group. */
    private static Predicate<GroupDefinition> affected(
            CommandLine.ParseResult parsed, Console console, List<GroupDefinition> groups) {
        List<String> names = positionals(parsed);
        if (parsed.commandSpec().name().equals("apply") && !names.isEmpty()) {
            Optional<String> named =
                    StandaloneFile.read(console.file(names.get(0)), file -> file.value("group", Function.identity()));
            return group -> named.map(group.name()::equals).orElse(true);
        }
        Predicate<GroupDefinition> named =
                group -> isNamed(group, parsed.commandSpec().qualifiedName(), names);
        return group -> named.test(group)
                || names.get(0).equals(group.name())
                || groups.stream().noneMatch(named);
    }

    private static List<String> positionals(CommandLine.ParseResult parsed) {
        return parsed.matchedPositionalsSet().stream()
                .flatMap(parameter -> parameter.originalStringValues().stream())
                .toList();
    }

    /**
     * The cluster notices a member's return many seconds late, so a recent answer to a hello counts too. Heartbeats do
     * not count, because they can arrive over the storage network, which a forwarded command does not use.
     */
    private static boolean responds(Views.MemberView member, Instant now) {
        return !SILENT.contains(member.state())
                || member.lastSeen()
                        .filter(at -> Duration.between(at, now).abs().compareTo(Timings.SILENT) < 0)
                        .isPresent();
    }

    private static Optional<String> forFile(Section file, Views.StatusView status) {
        return file.value("group", Function.identity())
                .flatMap(group -> status.groups().stream()
                                .anyMatch(view -> view.definition().name().equals(group))
                        ? active(other -> other.name().equals(group), status)
                        : file.value("home", Function.identity())
                                .or(() -> file.values("members", Function.identity()).stream()
                                        .findFirst()));
    }

    /** Whether the arguments refer to this group. Some commands name only a job or a volume, without its group. */
    private static boolean isNamed(GroupDefinition group, String command, List<String> names) {
        if (names.isEmpty()) {
            return true;
        }
        String first = names.get(0);
        if (command.startsWith("sfo job") && names.size() == 1) {
            return group.services().stream().anyMatch(service -> service.name().equals(first));
        }
        boolean onlyVolume =
                (command.equals("sfo volume grow") || command.startsWith("sfo snapshot")) && !first.contains("/");
        return (onlyVolume && group.volume(first).isPresent()) || first.split("/", -1)[0].equals(group.name());
    }

    /**
     * The active appliance of the matching group. Empty unless exactly one group matches and this appliance is a member
     * of that group.
     */
    private static Optional<String> active(Predicate<GroupDefinition> named, Views.StatusView status) {
        List<Views.GroupView> groups = status.groups().stream()
                .filter(view -> named.test(view.definition()))
                .toList();
        return groups.size() == 1 && groups.get(0).definition().members().contains(status.appliance())
                ? Optional.of(groups.get(0).claim().appliance())
                : Optional.empty();
    }
}
