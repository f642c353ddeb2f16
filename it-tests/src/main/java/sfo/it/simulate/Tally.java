package sfo.it.simulate;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** Thread-safe totals over many schedules: what they exercised, and how often an operator's action excused a check. */
final class Tally {
    private final LongAdder schedules = new LongAdder();
    private final LongAdder events = new LongAdder();
    private final LongAdder excused = new LongAdder();
    private final LongAdder unsettled = new LongAdder();

    private final Map<WaitReason, Long> causes = new ConcurrentSkipListMap<>();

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

    /** The fraction of schedules in which an operator's action excused a check. */
    double excused() {
        return excused.doubleValue() / schedules.sum();
    }

    /** The fraction of schedules that ended with a group waiting for an operator. */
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
