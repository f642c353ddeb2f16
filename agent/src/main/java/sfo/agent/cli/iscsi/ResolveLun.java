package sfo.agent.cli.iscsi;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;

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

    @Override
    protected Answer run() {
        boolean restored = use.equals("restored");
        if (!restored && !use.equals("original")) {
            throw new Invalid("--use", use, "restored or original");
        }
        int number = number(definition());
        String question = "Serve the " + use + " file as LUN " + number + " of target " + name + "?"
                + (restored ? " Its data changes, so unmount it on every initiator first." : "");
        return session().confirmed(question, yes)
                ? session()
                        .await(operations().targets().resolveLun(group, name, number, restored, acceptLoss, operator()))
                : Session.unchanged();
    }
}
