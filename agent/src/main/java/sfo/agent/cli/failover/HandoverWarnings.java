package sfo.agent.cli.failover;

import java.util.List;
import java.util.function.Supplier;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.rules.readiness.ClientRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Reason;

/** Warns the operator in advance of how a move, an undo or maintenance will affect clients. */
final class HandoverWarnings {
    static final String FORCE =
            "End the local processes and mounts that hold a volume, and proceed even if a broken share, a broken LUN or an unreachable domain would leave some clients without service.";

    private HandoverWarnings() {}

    /**
     * Shows the warnings and runs the handover. It asks for confirmation only at a terminal, because scripts run these
     * commands without {@code -y}.
     */
    static Answer before(Subcommand command, List<String> groups, boolean dryRun, Supplier<Answer> handover) {
        Session session = command.session();
        List<Reason> costs = groups.stream()
                .flatMap(group -> session.await(command.operations().moves().costs(group)).stream())
                .toList();
        boolean asks = !dryRun
                && !command.yes
                && session.console.canAsk()
                && costs.stream().anyMatch(ClientRules::needsConfirmation);
        boolean inAnswer = dryRun || command.json;
        if (asks || !inAnswer) {
            costs.forEach(cost -> session.console.err("warning: " + cost.text() + " [" + cost.code() + "]\n"));
        }
        if (asks && !session.confirmed("Drop the persistent reservations?", false)) {
            return Session.unchanged();
        }
        Answer answer = handover.get();
        return inAnswer ? answer.besides(costs) : answer;
    }
}
