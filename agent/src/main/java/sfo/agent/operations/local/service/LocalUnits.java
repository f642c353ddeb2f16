package sfo.agent.operations.local.service;

import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import sfo.agent.operations.UnitOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.UnitRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReasonCode;

/** Checks a unit on every member before the group's actor starts it. */
public record LocalUnits(GroupAccess access) implements UnitOperations {
    @Override
    public CompletionStage<Answer> addUnit(String group, String unit, Operator by) {
        return access.definitions().thenCompose(known -> {
            UnaryOperator<GroupDefinition> change = d -> UnitRules.with(d, unit, known);
            return access.ifPossible(
                    group,
                    change,
                    now -> access.prerequisites.unlessFound(
                            change.apply(now),
                            ReasonCode.UNIT_UNUSABLE,
                            () -> access.change(
                                    group, change, "unit " + unit + " is running as part of group " + group, by)));
        });
    }

    @Override
    public CompletionStage<Answer> removeUnit(String group, String unit, Operator by) {
        return access.change(
                group,
                d -> UnitRules.without(d, unit),
                "unit " + unit + " was stopped and removed from group " + group,
                by);
    }
}
