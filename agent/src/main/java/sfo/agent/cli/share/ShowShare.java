package sfo.agent.cli.share;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.access.Reach;
import sfo.protocol.control.Answer;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.control.ShareEntrance;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;

/** {@code sfo share show}. */
@Command(
        name = "show",
        description =
                "Show who can read and write a share's files, through this share and through every other, and the usage of its quota.",
        footer = {"", "Example: sfo share show g1 sales"})
final class ShowShare extends Look.AtGroup {

    @Parameters(index = "1", paramLabel = "NAME", description = "The name of the SMB share or NFS export.")
    String name = "";

    @Option(names = "--smb", description = "Select the SMB share of that name.")
    boolean smb;

    @Option(names = "--nfs", description = "Select the NFS export of that name.")
    boolean nfs;

    record Shown(
            Share share,
            List<ShareEntrance> entrances,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<QuotaUsage> usage) {}

    @Override
    protected Answer run() {
        GroupDefinition definition = known(group);
        List<Share> named = ShareCommands.OnShare.named(definition, name).stream()
                .filter(share -> smb == nfs || smb == (share.protocol() == Share.Protocol.SMB))
                .toList();
        if (named.size() != 1) {
            throw new Invalid(
                    "share",
                    name,
                    named.isEmpty() ? (smb ? "--nfs" : "--smb") : "either --smb or --nfs, as both exist");
        }
        return Answer.done(
                "",
                new Shown(
                        named.get(0),
                        Reach.of(definition, named.get(0)),
                        ShareUsage.of(named.get(0), ShareUsage.ifKnown(this, definition))));
    }

    @Override
    protected String render(Object body) {
        StringBuilder out = new StringBuilder();
        for (ShareEntrance entrance : ((Shown) body).entrances()) {
            out.append(out.isEmpty() ? "" : "\nAlso through ")
                    .append(entrance.protocol())
                    .append(" share ")
                    .append(entrance.share())
                    .append(" (")
                    .append(entrance.directory())
                    .append(")\n")
                    .append(new Table("  ")
                            .row("Can write", list(entrance.write()))
                            .row("Can only read", list(entrance.read()))
                            .row("From", list(entrance.from()))
                            .text(width()));
        }
        List<QuotaUsage> usage = ((Shown) body).usage();
        return out + (usage.isEmpty() ? "" : "\n" + ShareUsage.table(usage, width()));
    }

    private static String list(List<String> items) {
        return items.isEmpty() ? "nobody" : String.join(", ", items);
    }
}
