package sfo.agent.cli.share;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.rules.definition.ImportRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/** The import options that map the former server's paths to the group's volumes. */
public final class ImportRoots {
    @Option(
            names = "--root",
            paramLabel = "OLD=VOLUME[:DIRECTORY]",
            description = "Map the old directory OLD to a volume, or to a directory on it. Can be repeated. By default,"
                    + " only paths under the mount points of the group's volumes are imported.")
    List<String> roots = new ArrayList<>();

    @Option(
            names = "--volume",
            paramLabel = "VOLUME",
            description = "Map all other paths to this volume, keeping their full path. Same as --root /=VOLUME.")
    @Nullable
    String volume;

    /** The roots given as options, followed by the volumes' mount points. */
    public List<ImportRules.Root> of(Subcommand command, GroupDefinition group) {
        List<ImportRules.Root> places =
                new ArrayList<>(roots.stream().map(ImportRules.Root::parse).toList());
        if (volume != null) {
            places.add(new ImportRules.Root("", volume, ""));
        }
        places.forEach(place -> command.volume(place.volume(), group));
        for (Volume each : group.volumes()) {
            places.add(new ImportRules.Root(
                    command.operations()
                            .volumes()
                            .mountPoint(group.name(), each.name())
                            .toString(),
                    each.name(),
                    ""));
        }
        return places;
    }
}
