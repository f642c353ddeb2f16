package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import sfo.it.simulate.Action.Kind;

/**
 * Three-appliance schedules in which the first fault occurs during an operation. That is rare in the other schedules.
 */
final class InterruptedOperations {
    private static final int APPLIANCES = 3;

    private final Random random;
    private final List<Action> actions = new ArrayList<>();
    private long at = 5_000;

    private InterruptedOperations(Random random) {
        this.random = random;
    }

    static List<Action> schedule(Random random) {
        InterruptedOperations schedule = new InterruptedOperations(random);
        int within = schedule.operation();
        for (int faults = 1 + random.nextInt(3); faults > 0; faults--) {
            schedule.at += random.nextInt(within);
            schedule.fault();
            within = random.nextBoolean() ? 3_000 : 25_000;
        }
        return schedule.actions.stream()
                .sorted(Comparator.comparingLong(Action::at))
                .toList();
    }

    /** Adds an operation, and returns its approximate duration in milliseconds. */
    private int operation() {
        switch (random.nextInt(6)) {
            case 0 -> {
                add(at, Kind.REPLICA, 0, 2);
                return 5_000;
            }
            case 1 -> {
                add(at, Kind.MOVE, 0, 2);
                return 8_000;
            }
            case 2 -> {
                lasting(Kind.POWER_CUT, Kind.POWER_ON, 0, random.nextInt(20_000));
                return 9_000;
            }
            case 3 -> {
                lasting(Kind.POWER_CUT, Kind.POWER_ON, 0, 12_000);
                at += 30_000;
                add(at, Kind.UNDO, 1, 0);
            }
            default -> add(at, Kind.MOVE, 0, 1);
        }
        return 2_500;
    }

    private void fault() {
        int victim = random.nextInt(5) % APPLIANCES;
        int next = (victim + 1) % APPLIANCES;
        int last = (victim + 2) % APPLIANCES;
        int millis = random.nextInt(45_000);
        switch (random.nextInt(7)) {
            case 0 -> lasting(Kind.POWER_CUT, Kind.POWER_ON, victim, millis);
            case 1 -> lasting(Kind.KILL_AGENT, Kind.START_AGENT, victim, millis);
            case 2 -> lasting(Kind.FREEZE, Kind.THAW, victim, millis);
            case 3 ->
                actions.add(new Action(
                        at, Kind.CUT, victim, random.nextBoolean() ? next : last, random.nextInt(Network.COUNT)));
            case 4 -> add(at, Kind.CUT_APART, victim, next);
            default -> {
                add(at, Kind.CUT_APART, victim, next);
                add(at, Kind.CUT_APART, victim, last);
                add(at + millis, Kind.HEAL, victim, 0);
            }
        }
    }

    private void lasting(Kind fault, Kind repair, int victim, int millis) {
        add(at, fault, victim, 0);
        add(at + millis, repair, victim, 0);
    }

    private void add(long time, Kind kind, int node, int other) {
        actions.add(new Action(time, kind, node, other, 0));
    }
}
