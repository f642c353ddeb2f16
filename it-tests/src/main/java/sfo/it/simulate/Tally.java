package sfo.it.simulate;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** Of many schedules, run side by side: how much they tried, and how often an operator's word stood in for an invariant. */
final class Tally {
    private final LongAdder schedules = new LongAdder();
    private final LongAdder events = new LongAdder();
    private final LongAdder excused = new LongAdder();
    private final LongAdder unsettled = new LongAdder();

    private final Map<Wait, Long> causes = new ConcurrentSkipListMap<>();

    private final LongAdder automatic = new LongAdder();
    private final LongAdder drills = new LongAdder();

    private final LongAdder recoveries = new LongAdder();

    void add(Simulation.Result result) {
        schedules.increment();
        automatic.add(result.automaticFailovers());
        drills.add(result.drills());
        recoveries.add(result.recoveries());
        events.add(result.events());
        excused.add(result.excused() ? 1 : 0);
        result.waits().ifPresent(cause -> {
            unsettled.increment();
            causes.merge(cause, 1L, Long::sum);
        });
    }

    /** Part of the schedules that were on an operator's word for a while: 0 to 1. */
    double excused() {
        return excused.doubleValue() / schedules.sum();
    }

    /** Part of the schedules that ended with a group that waits for an operator: 0 to 1. */
    double unsettled() {
        return unsettled.doubleValue() / schedules.sum();
    }

    long automaticFailovers() {
        return automatic.sum();
    }

    long recoveries() {
        return recoveries.sum();
    }

    long drills() {
        return drills.sum();
    }

    @Override
    public String toString() {
        return "%d schedules, %d events; %d had an operator override, %d ended waiting for an operator"
                        .formatted(schedules.sum(), events.sum(), excused.sum(), unsettled.sum())
                + (causes.isEmpty() ? "" : " " + causes)
                + (automatic.sum() == 0 ? "" : "; " + automatic.sum() + " automatic failovers")
                + (drills.sum() == 0 ? "" : "; " + drills.sum() + " drills")
                + (recoveries.sum() == 0 ? "" : "; " + recoveries.sum() + " recoveries from an outage");
    }
}
