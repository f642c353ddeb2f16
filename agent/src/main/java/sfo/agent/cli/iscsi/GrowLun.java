package sfo.agent.cli.iscsi;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Sizes;
import sfo.agent.rules.definition.GrowthRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;

/** {@code sfo target grow}: enlarges a LUN. */
@Command(
        name = "grow",
        description = "Enlarge a LUN. The target's initiators are disconnected once, and log in again by themselves.",
        footer = {"", "Example: sfo target grow g1 vm --lun 1 --size 200G"})
final class GrowLun extends OnLun {
    @Option(names = "--size", required = true, paramLabel = "SIZE", description = Sizes.GROWN_HELP)
    String size = "";

    @Mixin
    DryRun dryRun = new DryRun();

    @Override
    protected Answer run() {
        GroupDefinition definition = definition();
        int number = number(definition);
        long bytes = Sizes.grown(size, GrowthRules.lun(definition, name, number).bytes());
        GroupDefinition grown = GrowthRules.withLunSize(definition, name, number, bytes);
        String plan = "Grow LUN " + number + " of target " + name + " to " + GrowthRules.shown(bytes);
        String effects = " This cannot be undone. The target's initiators pause until they have logged in again.";
        if (dryRun.on) {
            return preview(
                    now -> GrowthRules.withLunSize(now, name, number, bytes),
                    List.of(GrowthRules.lun(grown, name, number)),
                    plan + "." + effects);
        }
        return ifConfirmed(
                plan + "?" + effects,
                () -> await(operations().growth().growLun(group, name, number, bytes, operator())));
    }
}
