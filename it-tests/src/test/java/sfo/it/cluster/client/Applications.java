package sfo.it.cluster.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Wait;

/** Client programs that keep running while a test disrupts the cluster, for example with a failover. */
public final class Applications {
    /** Longer than a full NFS grace period and a client's back-off together. */
    private static final Duration RECOVERY = Duration.ofMinutes(3);

    private final List<RunningClient> programs = new ArrayList<>();

    public RunningClient add(RunningClient program) {
        programs.add(program);
        return program;
    }

    /** Waits until each program has completed a change that it began after this call. */
    public void awaitChanges() {
        Map<RunningClient, Integer> before = new LinkedHashMap<>();
        programs.forEach(program -> before.put(program, program.count()));
        Wait.until(
                "no program is waiting",
                RECOVERY,
                () -> before.entrySet().stream()
                        .filter(entry -> entry.getKey().count() < entry.getValue() + 2)
                        .map(entry -> entry.getKey().workload().name())
                        .toList(),
                List::isEmpty);
    }

    /**
     * Runs an event, and waits until all programs work again. Prints each program's delays and errors, even if the
     * event or the wait fails.
     */
    public void observe(String description, Consumer<String> print, Runnable event) {
        long since = System.nanoTime();
        try {
            event.run();
            awaitChanges();
        } finally {
            print.accept("Clients during " + description + ":");
            programs.forEach(program -> print.accept("  " + program.report(since)));
        }
    }

    /**
     * The errors of the programs on kernel clients.
     *
     * @param since a value of {@link System#nanoTime}
     * @param pings must have started before the programs
     */
    public List<ClientError> errors(long since, Pings pings) {
        return programs.stream()
                .flatMap(program -> pings.errorsOf((Application) program.workload(), since).stream())
                .toList();
    }

    /** Stops all programs, and reads every acknowledged change back. */
    public void assertNothingLost() {
        programs.forEach(program -> program.workload().close());
        programs.forEach(RunningClient::assertNothingLost);
    }
}
