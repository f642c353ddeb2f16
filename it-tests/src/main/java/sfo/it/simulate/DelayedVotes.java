package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import sfo.it.simulate.Action.Kind;

/** Schedules in which a candidate tries twice, and the messages of its first attempt arrive during the second. */
final class DelayedVotes {
    static final int VOTERS = 5;
    private static final int CANDIDATE = 1;

    private DelayedVotes() {}

    static List<Action> schedule(Random random) {
        List<Action> actions = new ArrayList<>();
        long second = 26_000L + random.nextInt(3_000);
        actions.add(new Action(1_000, Kind.POWER_CUT, 0, 0, 0));
        actions.add(new Action(10_000, Kind.FAILOVER, CANDIDATE, 0, 0));
        actions.add(new Action(second, Kind.FAILOVER, CANDIDATE, 0, 0));
        actions.add(new Action(second + 20_000, Kind.HEAL, 0, 0, 0));
        for (int voter = CANDIDATE + 1; voter < VOTERS; voter++) {
            actions.add(new Action(9_900, Kind.DELAY, CANDIDATE, voter, 8 + random.nextInt(14)));
            if (random.nextBoolean()) {
                actions.add(new Action(second - random.nextInt(3_000), Kind.DELAY, CANDIDATE, voter, 0));
            }
        }
        return actions.stream().sorted(Comparator.comparingLong(Action::at)).toList();
    }
}
