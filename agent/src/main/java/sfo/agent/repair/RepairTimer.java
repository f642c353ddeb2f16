package sfo.agent.repair;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Probe;
import sfo.ops.volume.repair.ErrorWatch;
import sfo.ops.volume.repair.VolumeRepair;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/**
 * Looks after the volumes whose primary is here: repairs the errors that btrfs or ZFS meets, and screens what an engine
 * is about to copy by itself. The work for one volume never waits for another volume.
 */
public final class RepairTimer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RepairTimer.class);
    private static final Duration TICK = Duration.ofSeconds(3);
    /** The pause after a failed screening, because each attempt reads both disks. */
    private static final Duration RETRY = Duration.ofSeconds(20);

    @FunctionalInterface
    public interface Screening {
        void run(GroupDefinition group, Volume volume, String other) throws HostException;
    }

    private interface Work {
        void run() throws HostException;
    }

    /** Each probe's result is its last error, or empty. */
    private record Watched(ErrorWatch errors, Probe<String> polling, Probe<String> screening) {}

    private final ReplicaRepairs repairs;
    private final Supplier<List<GroupDefinition>> owned;
    private final Screening screening;
    private final Map<String, Watched> watched = new HashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("repairs").factory());

    public RepairTimer(ReplicaRepairs repairs, Supplier<List<GroupDefinition>> owned, Screening screening) {
        this.repairs = repairs;
        this.owned = owned;
        this.screening = screening;
    }

    public void start() {
        var _ = timer.scheduleWithFixedDelay(this::tick, TICK.toMillis(), TICK.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void tick() {
        try {
            Set<String> names = new HashSet<>();
            for (GroupDefinition group : owned.get()) {
                for (Volume volume : group.volumes()) {
                    String name = group.name() + "/" + volume.name();
                    names.add(name);
                    watch(name, group, volume);
                }
            }
            watched.keySet().retainAll(names);
        } catch (RuntimeException e) {
            // The groups do not answer while the actor system restarts.
            LOG.info("The search for damaged blocks is postponed: {}", e.toString());
        }
    }

    private void watch(String name, GroupDefinition group, Volume volume) {
        Optional<String> other = group.peersOf(repairs.settings().get().appliance(), volume).stream()
                .findFirst();
        if (other.isEmpty() || !volume.hasManagedMirror()) {
            return;
        }
        Watched state =
                watched.computeIfAbsent(name, any -> new Watched(new ErrorWatch(), new Probe<>(""), new Probe<>("")));
        if (volume.fileSystem() == Volume.FileSystem.BTRFS || volume.hasPool()) {
            start(state.polling, Duration.ZERO, "repair " + name, () -> {
                Optional<VolumeRepair> repair = repairs.of(group.name(), volume, other.get());
                if (repair.isPresent()) {
                    state.errors.poll(repair.get());
                }
            });
        }
        if (volume.managedDrbd().isPresent()) {
            Duration pause = state.screening.result().isEmpty() ? Duration.ZERO : RETRY;
            start(
                    state.screening,
                    pause,
                    "resolve the differences of " + name,
                    () -> screening.run(group, volume, other.get()));
        }
    }

    private static void start(Probe<String> probe, Duration pause, String purpose, Work work) {
        probe.start(pause, () -> {
            try {
                work.run();
                return "";
            } catch (HostException | RuntimeException e) {
                if (!e.toString().equals(probe.result())) {
                    LOG.warn("Cannot {}: {}", purpose, e.toString());
                }
                return e.toString();
            }
        });
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
