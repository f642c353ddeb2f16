package sfo.agent.rules.definition;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;

/** Adds and removes a group's systemd units. An invalid change throws {@link Invalid}. */
public final class UnitRules {
    private UnitRules() {}

    /** @param known all groups on this appliance: a unit can run in only one network namespace */
    public static GroupDefinition with(GroupDefinition group, String unit, List<GroupDefinition> known) {
        Stream.concat(Stream.of(group), known.stream())
                .filter(other -> other.units().contains(unit))
                .findFirst()
                .ifPresent(other -> {
                    throw Invalid.exists(
                            "unit", unit, "a unit that belongs to no group, but it belongs to " + other.name());
                });
        return group.withUnits(Stream.concat(group.units().stream(), Stream.of(Names.unit(unit)))
                .toList());
    }

    public static GroupDefinition without(GroupDefinition group, String unit) {
        if (!group.units().contains(unit)) {
            throw Invalid.notFound(
                    "unit",
                    unit,
                    group.units().isEmpty()
                            ? "a unit of group " + group.name() + ", which has none"
                            : "one of " + String.join(", ", group.units()));
        }
        return group.withUnits(
                group.units().stream().filter(other -> !other.equals(unit)).toList());
    }

    /** The units that the serving plan has started, plus the group's skipped units. */
    public static List<String> served(GroupDefinition group, Plan plan, List<String> skipped) {
        List<String> started = plan.steps().stream()
                .flatMap(step ->
                        step.resource() instanceof Resource.SystemdUnit unit ? Stream.of(unit.unit()) : Stream.empty())
                .toList();
        Stream<String> kept = group.units().stream()
                .filter(unit -> started.contains(unit) || skipped.contains(ResourceNames.unit(unit)));
        return Stream.concat(kept, started.stream()).distinct().toList();
    }

    /** Whether the unit is running; empty if the appliance that reports {@code group} cannot tell. */
    public static Optional<Boolean> isRunning(Views.GroupView group, String unit) {
        boolean known = group.servedHere() && !ReasonCode.CHECK_INCOMPLETE.isIn(group.reasons());
        return Optional.of(group.reasons().stream()
                        .noneMatch(reason -> ReasonCode.RESOURCE_OFFLINE.isOf(reason)
                                && reason.resource().equals(ResourceNames.unit(unit))))
                .filter(running -> known);
    }
}
