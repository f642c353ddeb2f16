package sfo.agent.cli.volume;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.definition.DiscoveryRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.control.Views.DiscoveryView;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.control.Views.TravelView;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.GroupDefinition;

@Command(
        name = "found",
        description = {
            "List the DRBD resources, btrfs subvolumes, ZFS pools and mirrors found on this appliance.",
            "Each entry shows the volume that uses it, or the command that adds it to a group. No changes are made."
        },
        footer = {"", "Examples:", "  sfo volume found g1", "  sfo volume create g1 --drbd 'web-*'"})
final class FoundVolumes extends Look {
    @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group to which the storage would be added.")
    @Nullable
    String group;

    @Override
    protected Answer run() {
        Views.StatusView status = status(null);
        List<GroupDefinition> all =
                status.groups().stream().map(Views.GroupView::definition).toList();
        String self = status.appliance();
        // Without a group to compare with, use a placeholder whose only member is this appliance.
        GroupDefinition chosen = group != null
                ? known(group)
                : all.size() == 1
                        ? all.get(0)
                        : new GroupDefinition("GROUP", 0, self, List.of(self), List.of(), List.of(), List.of());
        DiscoveryView view = look(this, status, chosen);
        return Answer.done(
                view.found().isEmpty() && view.unknown().isEmpty()
                        ? "No storage was found that can be added to a group."
                        : "",
                view);
    }

    /** Discovers this appliance's storage, and whether the group includes it or could add it. */
    static DiscoveryView look(Subcommand verb, Views.StatusView status, GroupDefinition group) {
        String self = status.appliance();
        List<SurveyView> surveys = verb.await(verb.operations()
                .appliance()
                .survey(
                        Stream.concat(Stream.of(self), group.members().stream())
                                .distinct()
                                .toList(),
                        true));
        String holder = status.groups().stream()
                .filter(each -> each.definition().name().equals(group.name()))
                .map(each -> each.claim().appliance())
                .findFirst()
                .orElse(group.home());
        List<GroupDefinition> all =
                status.groups().stream().map(Views.GroupView::definition).toList();
        List<String> unknown = surveys.stream()
                .filter(survey -> survey.appliance().equals(self))
                .flatMap(survey -> survey.storage().stream())
                .filter(kind -> !kind.trouble().isEmpty())
                .map(kind -> kind.kind() + " " + kind.trouble())
                .toList();
        return new DiscoveryView(DiscoveryRules.travels(all, group, holder, self, surveys), unknown);
    }

    @Override
    protected String render(Object body) {
        return text((DiscoveryView) body, width());
    }

    static String text(DiscoveryView view, int width) {
        Table table = new Table("");
        if (!view.found().isEmpty()) {
            table.row("FOUND", "SIZE", "FS", "STATE", "VOLUME");
        }
        for (TravelView one : view.found()) {
            FoundView found = one.found();
            table.row(
                    found.name(),
                    found.bytes() == 0 ? "-" : ByteSizes.format(found.bytes()),
                    found.fileSystem().isEmpty() ? "-" : found.fileSystem(),
                    found.state(),
                    one.take().isEmpty() && one.volume().isEmpty()
                            ? "cannot be added: " + one.against()
                            : one.volume().isEmpty() ? "not added" : one.volume());
        }
        // The commands are not wrapped, so that they can be copied.
        String take = view.found().stream()
                .filter(one -> !one.take().isEmpty())
                .map(one -> "  " + one.take() + "\n")
                .collect(Collectors.joining());
        Table unknown = new Table("");
        view.unknown().forEach(why -> unknown.row("could not be listed: " + why));
        return table.text(width) + unknown.text(width) + (take.isEmpty() ? "" : "\nTo add to the group, run:\n" + take);
    }
}
