package sfo.it.simulate;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;

/** The last part of a schedule with ailments: one strikes a group that is at rest, which must be served again in time. */
final class Liveness {
    /** Three steps may each take half a minute here, as the import of a large pool does. */
    private static final long BOUND = 150_000;

    private Liveness() {}

    static void check(World world, long seed) {
        Group group = world.groups.get(0);
        Optional<Part> active = group.parts().filter(Part::isServing).findFirst();
        if (!group.rests() || active.isEmpty()) {
            return;
        }
        Part victim = active.get();
        if (world.automatic) {
            victim.types(new OperatorRequest.Change(
                    d -> d.withAutoFailover(Optional.of(AutoFailover.on(victim.node.wall()))), "on", Node.ROOT));
        }
        world.runUntil(world.now() + 30_000);
        GroupDefinition known = victim.definition().orElseThrow();
        boolean ready = victim.isServing()
                && known.maintenance().isEmpty()
                && known.standbyOf(victim.name)
                        .map(group::on)
                        .filter(it -> it.side.sync == Sync.REPLICATING)
                        .isPresent();
        if (!ready) {
            return;
        }
        int choice = (int) (seed / 30 % (Ailment.ALL.size() + 1));
        if (choice == Ailment.ALL.size()) {
            stopAgent(world, group, victim);
        } else {
            strike(world, group, victim, Ailment.ALL.get(choice));
        }
    }

    private static void stopAgent(World world, Group group, Part victim) {
        GroupDefinition known = victim.definition().orElseThrow();
        if (known.lease().isEmpty() || (world.automatic && victim.usesVote())) {
            victim.node.killAgent();
            world.runUntil(world.now() + 10_000);
            awaitService(world, group, "a stopped agent");
        }
    }

    private static void strike(World world, Group group, Part victim, Ailment ailment) {
        int before = world.automaticHandovers;
        int manualBefore = world.manualMoves;
        victim.ailments.strike(ailment);
        if (!ailment.followsTheGroup()) {
            awaitService(world, group, ailment.name());
        } else if (world.automatic) {
            world.runUntil(world.now() + BOUND);
            int moves = world.automaticHandovers - before;
            long allowed = 1 + Math.min(world.manualMoves - manualBefore, clocksAhead(group));
            if (moves > (ailment == Ailment.DAMAGED_DATA ? 0 : allowed)) {
                throw new World.Violation("ping-pong", "the group changed hands " + moves + " times for " + ailment);
            }
        }
    }

    /** After an operator's move, an appliance whose clock is an hour ahead sees the last handover as old, once. */
    private static long clocksAhead(Group group) {
        Instant earliest = group.parts()
                .map(part -> part.node.wall())
                .min(Instant::compareTo)
                .orElseThrow();
        Instant ahead = earliest.plus(Duration.ofHours(1)).minusMillis(BOUND);
        return group.parts().filter(part -> part.node.wall().isAfter(ahead)).count();
    }

    private static void awaitService(World world, Group group, String after) {
        long struck = world.now();
        while (group.servedAt <= struck) {
            if (world.now() - struck > BOUND) {
                throw new World.Violation("liveness", "a member could serve, but none does after " + after);
            }
            world.runUntil(world.now() + 1_000);
        }
        world.recoveries++;
    }
}
