package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import sfo.agent.rules.definition.UnitRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Resource;

/** The user's systemd units on one appliance, and the order in which they must start and stop. */
final class Units {
    private static final List<String> ALL = List.of("db.service", "app.service", "cache.service");

    private final Participant participant;
    private final List<String> running = new ArrayList<>();
    private boolean namespace;

    Units(Participant participant) {
        this.participant = participant;
    }

    static GroupDefinition added(GroupDefinition group) {
        return group.withUnits(ALL.subList(0, 2));
    }

    /** Adds a unit if the group lacks it, and otherwise removes it. */
    static GroupDefinition toggled(GroupDefinition group, int number) {
        String unit = ALL.get(number % ALL.size());
        return group.units().contains(unit) ? UnitRules.without(group, unit) : UnitRules.with(group, unit, List.of());
    }

    void applied(Resource resource) {
        namespace |= resource instanceof Resource.GroupHost;
        if (resource instanceof Resource.SystemdUnit started && !running.contains(started.unit())) {
            require(
                    namespace && participant.isMounted(),
                    "starts " + started.unit() + " without its mount or namespace");
            running.add(started.unit());
        } else if (resource instanceof Resource.OpenInterface) {
            require(running.containsAll(defined()), "opens with " + running + " instead of " + defined());
        }
    }

    void reverted(Resource resource) {
        if (resource instanceof Resource.SystemdUnit stopped) {
            running.remove(stopped.unit());
        } else if (resource instanceof Resource.MountedVolume || resource instanceof Resource.GroupHost) {
            require(running.isEmpty(), "removes " + resource.title() + " under " + running);
            namespace &= !(resource instanceof Resource.GroupHost);
        }
    }

    boolean isStopped(Resource resource) {
        return resource instanceof Resource.SystemdUnit wanted && !running.contains(wanted.unit());
    }

    void powerCut() {
        running.clear();
        namespace = false;
    }

    void checkAtRest(boolean active) {
        Set<String> wanted = active ? Set.copyOf(defined()) : Set.of();
        require(
                participant.abstains() || wanted.equals(Set.copyOf(running)),
                "runs " + running + " instead of " + wanted);
    }

    private List<String> defined() {
        return participant.definition().map(GroupDefinition::units).orElse(List.of());
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new World.Violation("units", participant.name + " " + otherwise);
        }
    }
}
