package sfo.agent.cli.iscsi;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.IscsiTarget;

/** {@code sfo target show}. */
@Command(
        name = "show",
        description = "Show an iSCSI target, its LUNs and, on the active appliance, the initiators that are logged in.",
        footer = {"", "Example: sfo target show g1 vm"})
final class ShowTarget extends Look.AtGroup {

    @Parameters(index = "1", paramLabel = "NAME", description = "The name of the target.")
    String name = "";

    /** @param initiators those that are logged in to this appliance */
    record Shown(IscsiTarget target, List<String> initiators) {}

    @Override
    protected Answer run() {
        IscsiTarget target = TargetRules.need(known(group), name);
        return Answer.done("", new Shown(target, await(operations().targets().initiators(group, target))));
    }

    @Override
    protected String render(Object body) {
        Shown shown = (Shown) body;
        Table table = TargetCommands.ListVerb.table();
        TargetCommands.ListVerb.rows(table, group, shown.target());
        return table.text(width()) + "Logged in to this appliance: "
                + (shown.initiators().isEmpty() ? "none" : String.join(", ", shown.initiators())) + "\n";
    }
}
