package sfo.it.simulate;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;

/**
 * The last part of a schedule with health faults. Injects a health fault into a settled group and checks that service
 * returns within the time limit.
 */
final class Liveness {
    /**
     * The time limit for recovery, in milliseconds. It allows for three slow steps of half a minute each, such as the
     * import of a large pool.
     */
    private static final long BOUND = 150_000;

    private Liveness() {}

    /** The active appliance, once its standby could take over. */
    private static Optional<Participant> protectedActive(World world, Group group) {
        Optional<Participant> active =
                group.participants().filter(Participant::isServing).findFirst();
        if (!group.isSettled() || active.isEmpty()) {
            return Optional.empty();
        }
        Participant victim = active.get();
        if (world.automatic) {
            victim.submit(new OperatorRequest.Change(
                    d -> d.withAutoFailover(Optional.of(AutoFailover.on(victim.node.wall()))), "on", Node.ROOT));
        }
        world.runUntil(world.now() + 30_000);
        GroupDefinition known = victim.definition().orElseThrow();
        for (int waited = 0; waited < 15 && known.tiebreaker().isPresent() && !victim.hasToken(); waited++) {
            world.runUntil(world.now() + 1_000);
        }
        boolean ready = victim.isServing()
                && known.maintenance().isEmpty()
                && known.standbyOf(victim.name)
                        .map(group::on)
                        .filter(it -> it.copy.sync == Sync.REPLICATING)
                        .isPresent();
        return active.filter(any -> ready);
    }

    /** A pair with a tie-breaker survives every {@link PairFault}. */
    static void checkPair(World world, long seed) {
        Group group = world.groups.get(0);
        Optional<Participant> found = protectedActive(world, group);
        if (found.isEmpty() || group.definition().tiebreaker().isEmpty()) {
            return;
        }
        // Lost heartbeats can spend a token, and the members need a moment for the next.
        world.attended = true;
        world.runUntil(world.now() + 15_000);
        if (!world.share.isEmpty()) {
            throw new World.Violation("bounded", "used tokens remain on the share");
        }
        Participant active = found.get();
        List<PairFault> faults = List.of(PairFault.values());
        PairFault fault = faults.get((int) (seed / 16 % faults.size()));
        fault.inject(
                world,
                active,
                group.participants()
                        .filter(it -> !it.equals(active))
                        .findFirst()
                        .orElseThrow());
        world.runUntil(world.now() + 15_000);
        awaitService(world, group, fault.name());
        if (fault.mustStayOnTheActiveAppliance() && !active.isOpen()) {
            throw new World.Violation("liveness", active.name + " has lost the group to its standby");
        }
        world.attended = false;
    }

    static void check(World world, long seed) {
        Group group = world.groups.get(0);
        protectedActive(world, group).ifPresent(victim -> strike(world, group, victim, seed));
    }

    private static void strike(World world, Group group, Participant victim, long seed) {
        int choice = (int) (seed / 30 % (HealthFault.ALL.size() + 1));
        if (choice == HealthFault.ALL.size()) {
            stopAgent(world, group, victim);
        } else {
            inject(world, group, victim, HealthFault.ALL.get(choice));
        }
    }

    private static void stopAgent(World world, Group group, Participant victim) {
        GroupDefinition known = victim.definition().orElseThrow();
        if (known.lease().isEmpty() || (world.automatic && victim.usesVote())) {
            victim.node.killAgent();
            world.runUntil(world.now() + 10_000);
            awaitService(world, group, "a stopped agent");
        }
    }

    private static void inject(World world, Group group, Participant victim, HealthFault fault) {
        int before = world.automaticHandovers;
        int manualBefore = world.manualMoves;
        victim.faults.inject(fault);
        if (!fault.followsTheGroup()) {
            awaitService(world, group, fault.name());
        } else if (world.automatic) {
            world.runUntil(world.now() + BOUND);
            int moves = world.automaticHandovers - before;
            long allowed = 1 + Math.min(world.manualMoves - manualBefore, clocksAhead(group));
            if (moves > (fault == HealthFault.DAMAGED_DATA ? 0 : allowed)) {
                throw new World.Violation("ping-pong", "the group changed hands " + moves + " times for " + fault);
            }
        }
    }

    /**
     * Counts the appliances whose clocks are an hour ahead. After an operator's move, each of them may allow one extra
     * handover, because by its clock the previous handover is an hour old.
     */
    private static long clocksAhead(Group group) {
        Instant earliest = group.participants()
                .map(participant -> participant.node.wall())
                .min(Instant::compareTo)
                .orElseThrow();
        Instant ahead = earliest.plus(Duration.ofHours(1)).minusMillis(BOUND);
        return group.participants()
                .filter(participant -> participant.node.wall().isAfter(ahead))
                .count();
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
