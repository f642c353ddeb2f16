package sfo.agent.cli.iscsi;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lun;

/** {@code sfo target resolve}: chooses between a LUN's original file and the one that replaced it. */
@Command(
        name = "resolve",
        description = "Choose which version of a LUN to serve after its file was replaced. The other version is kept.",
        footer = {"", "Example: sfo target resolve g1 vm --lun 1 --use restored"})
final class ResolveLun extends OnLun {
    @Option(
            names = "--use",
            required = true,
            paramLabel = "VERSION",
            description = "Either restored, for the new file, or original, for the data that initiators see now.")
    String use = "";

    @Option(names = "--accept-loss", description = "Serve the restored file even if the original cannot be kept.")
    boolean acceptLoss;

    @Option(
            names = "--ignore-initiators",
            description =
                    "Serve the restored file although initiators are logged in. This corrupts a file system that one of them has mounted.")
    boolean ignoreInitiators;

    @Override
    protected Answer run() {
        boolean restored = use.equals("restored");
        if (!restored && !use.equals("original")) {
            throw new Invalid("--use", use, "restored or original");
        }
        int number = number(definition());
        String question = "Serve the " + use + " file as LUN " + number + " of target " + name + "?"
                + (restored ? " Its data changes, so unmount it on every initiator first." : "");
        if (!confirmed(question)) {
            return Session.unchanged();
        }
        List<String> initiators = restored && !ignoreInitiators
                ? await(operations().targets().initiators(group, TargetRules.need(definition(), name)))
                : List.of();
        return initiators.isEmpty()
                ? await(operations().targets().resolveLun(group, name, number, restored, acceptLoss, operator()))
                : Answer.refused(
                        "Request refused. No changes were made.",
                        List.of(Lun.inUse("lun:" + name + "/" + number, initiators)));
    }
}
