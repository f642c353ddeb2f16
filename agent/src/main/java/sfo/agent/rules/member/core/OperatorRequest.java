package sfo.agent.rules.member.core;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;

/** An operator's request for a group. */
public sealed interface OperatorRequest {
    record Create(GroupDefinition definition, Operator by) implements OperatorRequest {}

    record Destroy(Operator by) implements OperatorRequest {}

    /**
     * Changes the definition. {@code change} refuses with an IllegalArgumentException whose message is for the operator.
     *
     * @param override the operator's reason for changing the quorum settings without a majority
     */
    record Change(UnaryOperator<GroupDefinition> change, String done, Operator by, Optional<String> override)
            implements OperatorRequest {
        public Change(UnaryOperator<GroupDefinition> change, String done, Operator by) {
            this(change, done, by, Optional.empty());
        }
    }

    record Check() implements OperatorRequest {}

    record ShowPlan(boolean undo) implements OperatorRequest {}

    record Failover(Requests.Failover request, Operator by) implements OperatorRequest {}

    record Undo(Requests.Undo request, Operator by) implements OperatorRequest {}

    /** A move, an adoption, or a change of the standby or the maintenance list. A standby forwards it to the active appliance. */
    record Planned(Requests.Planned request, Operator by) implements OperatorRequest {
        public boolean isMove() {
            return request.kind() == Requests.Planned.Kind.MOVE;
        }

        public boolean movesReplicas() {
            return request.kind() == Requests.Planned.Kind.REPLICA
                    || request.kind() == Requests.Planned.Kind.REPLICA_OVERWRITE;
        }

        @Override
        public String word() {
            if (movesReplicas()) {
                return "replica move";
            }
            return request.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /**
     * Serves the group again, or releases its held writes.
     *
     * @param skip the resources to leave offline
     * @param override why writes may continue although no majority has recorded the replicas as outdated
     * @param restart whether to restart a group that has no fault
     * @param acceptLoss whether to repair the file systems even if that discards a damaged log
     */
    record Resume(Operator by, List<String> skip, Optional<String> override, boolean restart, boolean acceptLoss)
            implements OperatorRequest {
        public Resume(Operator by, List<String> skip, Optional<String> override, boolean restart) {
            this(by, skip, override, restart, false);
        }
    }

    /**
     * Serves a group from a config backup. The new claim must exceed {@code generation}, which is the highest claim
     * generation found on the group's volumes.
     */
    record Restore(GroupDefinition definition, long generation, Operator by) implements OperatorRequest {}

    record Resolve(Operator by) implements OperatorRequest {}

    /** The request's name in messages. */
    default String word() {
        return getClass().getSimpleName().toLowerCase(Locale.ROOT);
    }
}
