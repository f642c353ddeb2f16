package sfo.agent.cli;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Volume;

/** The subcommands that enlarge a volume or a LUN. */
final class GrowCommands {
    private static final String SIZE = "The new size, such as 2T, or the amount to add, such as +500G.";

    private GrowCommands() {}

    private static long bytes(String size, long current) {
        return size.startsWith("+") ? current + Sizes.increase(size.substring(1)) : Sizes.volume(size);
    }

    @Command(
            name = "grow",
            description = {
                "Enlarge a volume and its file system while it is served. A volume cannot shrink.",
                "Enlarge backing devices on every member first. The agent enlarges backing files."
            },
            footer = {"", "Examples:", "  sfo cdp grow g1/tank --size 2T", "  sfo cdp grow tank --size +500G --dry-run"
            })
    static final class GrowVolume extends CdpCommands.OnVolume {
        @Option(names = "--size", required = true, paramLabel = "SIZE", description = SIZE)
        String size = "";

        @Option(names = "--dry-run", description = "Check every member, but change nothing.")
        boolean dryRun;

        @Override
        Answer run() {
            CdpCommands.Found found = found();
            String group = found.group().name();
            Volume current = found.group().volume(found.volume()).orElseThrow();
            Volume grown = GrowthRules.grown(found.group(), found.volume(), bytes(size, current.bytes()));
            String question = "Grow " + group + "/" + found.volume() + " from " + GrowthRules.shown(current.bytes())
                    + " to " + GrowthRules.shown(grown.bytes()) + "? This cannot be undone. "
                    + GrowthRules.impact(grown);
            if (!dryRun && !grown.equals(current) && !session().confirmed(question, yes)) {
                return Session.unchanged();
            }
            session().console.onDetach("sfo: detached; the volume continues to grow. See: sfo cdp show " + group);
            return session()
                    .follow(
                            progress -> operations()
                                    .growth()
                                    .growVolume(group, found.volume(), grown.bytes(), dryRun, operator(), progress),
                            steps());
        }
    }

    @Command(
            name = "grow",
            description =
                    "Enlarge a LUN. The target's initiators are disconnected once, and log in again by themselves.",
            footer = {"", "Example: sfo target grow g1 vm --lun 1 --size 200G"})
    static final class GrowLun extends TargetCommands.OnTarget {
        @Option(names = "--lun", paramLabel = "NUMBER", description = "The LUN. Required if the target has several.")
        @Nullable
        Integer lun;

        @Option(names = "--size", required = true, paramLabel = "SIZE", description = SIZE)
        String size = "";

        @Override
        Answer run() {
            GroupDefinition definition = definition();
            List<Lun> luns = TargetRules.need(definition, name).luns();
            if (lun == null && luns.size() > 1) {
                throw new Session.Usage("--lun is missing: expected "
                        + oneOf(luns.stream()
                                .map(each -> String.valueOf(each.number()))
                                .toList()));
            }
            int number = lun == null ? luns.get(0).number() : lun;
            long bytes = bytes(size, GrowthRules.lun(definition, name, number).bytes());
            GrowthRules.withLunSize(definition, name, number, bytes);
            String question = "Grow LUN " + number + " of target " + name + " to " + GrowthRules.shown(bytes)
                    + "? This cannot be undone. The target's initiators pause until they have logged in again.";
            return session().confirmed(question, yes)
                    ? session().await(operations().growth().growLun(group, name, number, bytes, operator()))
                    : Session.unchanged();
        }
    }
}
