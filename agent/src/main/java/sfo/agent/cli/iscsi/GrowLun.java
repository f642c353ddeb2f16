package sfo.agent.cli.iscsi;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;

/** {@code sfo target grow}: enlarges a LUN. */
@Command(
        name = "grow",
        description = "Enlarge a LUN. The target's initiators are disconnected once, and log in again by themselves.",
        footer = {"", "Example: sfo target grow g1 vm --lun 1 --size 200G"})
final class GrowLun extends TargetCommands.OnTarget {
    @Option(names = "--lun", paramLabel = "NUMBER", description = "The LUN. Required if the target has several.")
    @Nullable
    Integer lun;

    @Option(names = "--size", required = true, paramLabel = "SIZE", description = Sizes.GROWN_HELP)
    String size = "";

    @Override
    protected Answer run() {
        GroupDefinition definition = definition();
        List<Lun> luns = TargetRules.need(definition, name).luns();
        if (lun == null && luns.size() > 1) {
            throw new Session.Usage("--lun is missing: expected "
                    + oneOf(luns.stream()
                            .map(each -> String.valueOf(each.number()))
                            .toList()));
        }
        int number = lun == null ? luns.get(0).number() : lun;
        long bytes = Sizes.grown(size, GrowthRules.lun(definition, name, number).bytes());
        GrowthRules.withLunSize(definition, name, number, bytes);
        String question = "Grow LUN " + number + " of target " + name + " to " + GrowthRules.shown(bytes)
                + "? This cannot be undone. The target's initiators pause until they have logged in again.";
        return session().confirmed(question, yes)
                ? session().await(operations().growth().growLun(group, name, number, bytes, operator()))
                : Session.unchanged();
    }
}
