package sfo.agent.cli.group;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** The options of {@code sfo group set} that choose the standby. */
final class ReplicaForm {
    @Option(
            names = "--replica",
            paramLabel = "APPLIANCE",
            description =
                    "Mirror the volumes to this member, which becomes the standby. Clients are served meanwhile, but no failover is possible until its resync finishes.")
    @Nullable
    String replica;

    @Option(
            names = "--accept-loss",
            description =
                    "With --replica: discard writes that only that member has. They are saved as a split-brain copy.")
    boolean acceptLoss;

    boolean isGiven() {
        if (acceptLoss && replica == null) {
            throw new Session.Usage("--accept-loss requires --replica");
        }
        return replica != null;
    }

    Answer submit(Subcommand command, GroupDefinition group) {
        String to = Objects.requireNonNull(replica);
        if (!group.members().contains(to)) {
            throw new Invalid("--replica", to, Subcommand.oneOf(group.members()));
        }
        if (!command.session()
                .confirmed(
                        "Mirror group " + group.name() + " to " + to
                                + "? No failover is possible until the resync finishes.",
                        command.yes)) {
            return Session.unchanged();
        }
        return command.follow(
                "change",
                group.name(),
                news -> command.operations()
                        .moves()
                        .moveReplicas(group.name(), to, acceptLoss, command.operator(), news));
    }
}
