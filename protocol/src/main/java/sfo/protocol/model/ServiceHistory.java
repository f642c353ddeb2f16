package sfo.protocol.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The last runs of an {@link AutoService}, newest first. It lies on the service's volume, and travels with it. */
public record ServiceHistory(List<ServiceRun> runs) {
    public static final ServiceHistory NONE = new ServiceHistory(List.of());

    private static final int KEPT = 20;

    public ServiceHistory {
        runs = List.copyOf(runs.subList(0, Math.min(KEPT, runs.size())));
    }

    public Optional<ServiceRun> last() {
        return runs.stream().findFirst();
    }

    /** With one more. */
    public ServiceHistory and(ServiceRun newest) {
        List<ServiceRun> more = new ArrayList<>(List.of(newest));
        more.addAll(runs);
        return new ServiceHistory(more);
    }

    /** With another end of its newest. */
    public ServiceHistory endedBy(ServiceRun newest) {
        return new ServiceHistory(runs.subList(1, runs.size())).and(newest);
    }

    /** What says that it runs does not, since nothing runs it here. */
    public ServiceHistory settled() {
        Optional<ServiceRun> open = last().filter(r -> r.outcome() == ServiceRun.Outcome.RUNNING);
        return open.map(r -> endedBy(new ServiceRun(
                        r.appliance(),
                        r.started(),
                        Optional.empty(),
                        ServiceRun.Outcome.INTERRUPTED,
                        "no result was recorded for the run on " + r.appliance())))
                .orElse(this);
    }
}
