package sfo.agent.cli.volume;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.rules.definition.GrowthRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Volume;

/** {@code sfo volume grow}: enlarges a volume. */
@Command(
        name = "grow",
        description = {
            "Enlarge a volume and its file system while it is served. A volume cannot shrink.",
            "Enlarge backing devices on every member first. The agent enlarges backing files."
        },
        footer = {
            "",
            "Examples:",
            "  sfo volume grow g1/tank --size 2T",
            "  sfo volume grow tank --size +500G --dry-run"
        })
final class GrowVolume extends VolumeCommands.OnVolume {
    @Option(names = "--size", required = true, paramLabel = "SIZE", description = Sizes.GROWN_HELP)
    String size = "";

    @Option(names = "--dry-run", description = "Check every member, but change nothing.")
    boolean dryRun;

    @Override
    protected Answer run() {
        VolumeCommands.Found found = found();
        String group = found.group().name();
        Volume current = found.group().volume(found.volume()).orElseThrow();
        Volume grown = GrowthRules.grown(found.group(), found.volume(), Sizes.grown(size, current.bytes()));
        String question = "Grow " + group + "/" + found.volume() + " from " + GrowthRules.shown(current.bytes())
                + " to " + GrowthRules.shown(grown.bytes()) + "? This cannot be undone. "
                + GrowthRules.impact(grown);
        if (!dryRun && !grown.equals(current) && !confirmed(question)) {
            return Session.unchanged();
        }
        session().console.onDetach("sfo: detached; the volume continues to grow. See: sfo volume show " + group);
        return session()
                .follow(
                        progress -> operations()
                                .growth()
                                .growVolume(group, found.volume(), grown.bytes(), dryRun, operator(), progress),
                        steps());
    }
}
