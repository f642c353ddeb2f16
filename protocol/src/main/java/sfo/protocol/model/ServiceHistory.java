package sfo.protocol.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The latest runs of an {@link AutoService}, newest first. Stored on the service's volume, so it survives a failover.
 * The last successful run is kept however many runs follow it.
 */
public record ServiceHistory(List<ServiceRun> runs) {
    public static final ServiceHistory NONE = new ServiceHistory(List.of());

    private static final int KEPT = 20;

    public ServiceHistory {
        List<ServiceRun> kept = new ArrayList<>(runs.subList(0, Math.min(KEPT, runs.size())));
        runs.stream()
                .filter(run -> run.outcome() == ServiceRun.Outcome.DONE)
                .findFirst()
                .filter(success -> !kept.contains(success))
                .ifPresent(success -> kept.set(KEPT - 1, success));
        runs = List.copyOf(kept);
    }

    public Optional<ServiceRun> last() {
        return runs.stream().findFirst();
    }

    /** Adds a run. */
    public ServiceHistory and(ServiceRun newest) {
        List<ServiceRun> more = new ArrayList<>(List.of(newest));
        more.addAll(runs);
        return new ServiceHistory(more);
    }

    /** Replaces the newest run with its result. */
    public ServiceHistory endedBy(ServiceRun newest) {
        return new ServiceHistory(runs.subList(1, runs.size()))
                .and(newest.withTask(runs.get(0).task()));
    }

    /** Marks an unfinished newest run as interrupted. Call it only when no run is in progress here. */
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
