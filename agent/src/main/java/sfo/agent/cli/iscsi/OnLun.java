package sfo.agent.cli.iscsi;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;

/** A subcommand that acts on one LUN of a target. */
abstract class OnLun extends TargetCommands.OnTarget {
    @Option(names = "--lun", paramLabel = "NUMBER", description = "The LUN. Required if the target has several.")
    @Nullable
    Integer lun;

    final int number(GroupDefinition definition) {
        List<Lun> luns = TargetRules.need(definition, name).luns();
        if (lun == null && luns.size() > 1) {
            throw new Session.Usage("--lun is missing: expected "
                    + oneOf(luns.stream()
                            .map(each -> String.valueOf(each.number()))
                            .toList()));
        }
        return lun == null ? luns.get(0).number() : lun;
    }
}
