package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import sfo.it.simulate.Action.Kind;

/** Adds restarts of agents and reboots to a schedule, with faults during them and during the extended leases. */
final class OrderlyStops {
    /** How long a stopping agent waits for its peers, in milliseconds. */
    static final long LIMIT = 5_000;

    /**
     * The length in milliseconds of an added first part of the schedule, in which agents stop while the group is still
     * healthy.
     */
    private static final int PRELUDE = 90_000;

    private OrderlyStops() {}

    static List<Action> added(Random random, List<Action> schedule, int nodes, boolean automatic) {
        List<Action> all = new ArrayList<>();
        schedule.forEach(action -> all.add(action.at(action.at() + PRELUDE)));
        long end = all.get(all.size() - 1).at();
        if (random.nextInt(4) == 0) {
            all.add(new Action(0, Kind.NOTHING, random.nextInt(nodes), 0, 0));
        }
        for (long at = 5_000; at < end; at += random.nextInt(random.nextBoolean() ? 8_000 : 120_000)) {
            boolean reboot = random.nextInt(3) == 0;
            int node = random.nextInt(3) == 0 ? random.nextInt(nodes) : reboot ? 1 : 0;
            long back = at + random.nextInt(random.nextBoolean() ? 5_000 : 80_000);
            all.add(new Action(at, reboot ? Kind.SHUT_DOWN : Kind.STOP_AGENT, node, 0, 0));
            start(all, back, node);
            for (int faults = random.nextInt(4); faults > 0; faults--) {
                long strikes = (random.nextBoolean() ? at : back) + random.nextInt(random.nextBoolean() ? 200 : 8_000);
                addFault(all, random, strikes, random.nextBoolean() ? 0 : random.nextInt(nodes), nodes);
                if (!automatic) {
                    all.add(new Action(strikes + random.nextInt(20_000), Kind.FAILOVER, 1, 0, 0));
                }
            }
        }
        return Action.inOrder(all);
    }

    private static void addFault(List<Action> all, Random random, long at, int victim, int nodes) {
        Kind kind = List.of(Kind.POWER_CUT, Kind.KILL_AGENT, Kind.CUT_APART, Kind.CUT_APART, Kind.CUT)
                .get(random.nextInt(5));
        if (kind == Kind.POWER_CUT || kind == Kind.KILL_AGENT) {
            all.add(new Action(at, kind, victim, 0, 0));
            start(all, at + random.nextInt(20_000), victim);
            return;
        }
        for (int other = 0; other < nodes; other++) {
            if (other != victim && (kind == Kind.CUT_APART || random.nextBoolean())) {
                all.add(new Action(at, kind, victim, other, Network.LAN));
            }
        }
        all.add(new Action(at + random.nextInt(80_000), Kind.HEAL, 0, 0, 0));
    }

    private static void start(List<Action> all, long at, int node) {
        all.add(new Action(at, Kind.POWER_ON, node, 0, 0));
        all.add(new Action(at, Kind.START_AGENT, node, 0, 0));
    }
}
