package sfo.agent.cli.share;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.ShareAccess;
import sfo.agent.rules.access.ExposureRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

/** The dry run of a command that creates or changes a share. */
final class SharePreview {
    private SharePreview() {}

    static Answer of(Subcommand command, GroupDefinition before, UnaryOperator<GroupDefinition> change) {
        GroupDefinition after = change.apply(before);
        Set<Share> unchanged = Set.copyOf(before.shares());
        List<Share> changed = after.shares().stream()
                .filter(share -> !unchanged.contains(share))
                .toList();
        if (changed.isEmpty()) {
            return DryRun.of(command, before.name(), "The share already has these settings.");
        }
        Share share = changed.get(0);
        Optional<String> fault = command.operations().shares().fault(after, share);
        if (fault.isPresent()) {
            throw new Session.Usage(fault.get());
        }
        List<Reason> obstacles = command.operations().shares().obstacles(before, after);
        if (!obstacles.isEmpty()) {
            return Answer.refused("Request refused. No changes were made.", obstacles);
        }
        String subject = share.protocol() + " share " + share.name();
        String plan = before.shares().stream()
                .filter(former -> former.id() == share.id())
                .findFirst()
                .map(former -> "Change " + subject + ".\nBefore: " + access(former) + "\nAfter: " + access(share))
                .orElse("Create " + subject + " on the directory "
                        + share.shownPath() + " of volume " + share.volume()
                        + ".\nAccess: " + access(share));
        return DryRun.of(command, before.name(), change, plan).besides(ExposureRules.involving(after, changed));
    }

    private static String access(Share share) {
        return ShareAccess.rights(share) + "; clients: "
                + ShareAccess.describe(share).replace("\n", ", ");
    }
}
