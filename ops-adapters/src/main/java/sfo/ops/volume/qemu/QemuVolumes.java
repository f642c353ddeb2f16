package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.state.RecordFile;

/**
 * All volumes of the built-in mirror on this appliance. Each is probed periodically, and whenever one of its daemons
 * reports an event.
 */
final class QemuVolumes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QemuVolumes.class);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

    private final QemuMirror mirror;
    private final Path data;
    private final Path run;
    private final StorageNetwork network;
    private final GroupConsistency instant;
    private final Map<String, QemuVolume> sides = new ConcurrentHashMap<>();
    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledThreadPoolExecutor watcher;
    private final ScheduledFuture<?> ticking;
    private final List<Work> upkeep = new CopyOnWriteArrayList<>();

    /**
     * Adopts the recorded volumes and their running daemons.
     *
     * @param data the directory for mirror records
     * @param run the directory for sockets and pid files
     * @param tick the interval between probes
     */
    QemuVolumes(QemuMirror mirror, Path data, Path run, StorageNetwork network, Duration tick) {
        this.mirror = mirror;
        this.data = data.resolve("mirror");
        this.run = run.resolve("mirror");
        this.network = network;
        this.instant = new GroupConsistency(this, mirror.exec());
        this.watcher = new ScheduledThreadPoolExecutor(1, work -> {
            Thread thread = new Thread(work, "mirror-watch");
            thread.setDaemon(true);
            return thread;
        });
        watcher.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        adopt();
        ticking = watcher.scheduleWithFixedDelay(this::tick, 0, tick.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** The directory of the mirror records, with a subdirectory for each group. */
    Path records() {
        return data;
    }

    private void adopt() {
        try {
            RecordFile.all(data).forEach(file -> of(file.group, file.volume));
        } catch (HostException e) {
            LOG.warn("Cannot monitor the mirrors of this appliance: {}", e.getMessage());
        }
    }

    QemuVolume of(String group, String volume) {
        return sides.computeIfAbsent(group + "/" + volume, key -> {
            Path folder = run.resolve(group + "." + volume);
            return new QemuVolume(mirror, network, group, volume, data.resolve(group), folder, this);
        });
    }

    Stream<QemuVolume> of(String group) {
        return sides.values().stream().filter(side -> side.group.equals(group));
    }

    /** The other volumes in the same group as {@code side}. */
    Stream<QemuVolume> others(QemuVolume side) {
        return of(side.group).filter(other -> other != side);
    }

    GroupConsistency instant() {
        return instant;
    }

    interface Work {
        void on(QemuVolume side) throws HostException;
    }

    /** Runs the work with the volume locked. */
    void with(String group, String volume, Work work) throws HostException {
        QemuVolume side = of(group, volume);
        side.lock.lock();
        try {
            work.on(side);
        } finally {
            side.lock.unlock();
        }
    }

    /** Calls {@code listener} with the group and volume whenever a record changes. */
    void watch(BiConsumer<String, String> listener) {
        listeners.add(listener);
    }

    /** Runs {@code work} on each volume after every successful probe, with the volume locked. */
    void afterProbe(Work work) {
        upkeep.add(work);
    }

    private void tick() {
        sides.values().forEach(this::examine);
    }

    /** Schedules a probe at once, after a daemon's event. */
    void look(QemuVolume side) {
        lookAfter(side, Duration.ZERO);
    }

    void lookAfter(QemuVolume side, Duration delay) {
        try {
            var _ = watcher.schedule(() -> examine(side), delay.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            LOG.debug("{}/{} changed after monitoring stopped", side.group, side.name);
        }
    }

    private void examine(QemuVolume side) {
        try {
            if (!side.lock.tryLock(100, TimeUnit.MILLISECONDS)) {
                return; // An operation holds the lock, and will update the record itself.
            }
            try {
                side.look(Call.within(PROBE_TIMEOUT));
                side.detail("");
                for (Work work : upkeep) {
                    work.on(side);
                }
            } finally {
                side.lock.unlock();
            }
        } catch (HostException | RuntimeException e) {
            side.detail(String.valueOf(e.getMessage()));
            LOG.debug("Cannot inspect {}/{}: {}", side.group, side.name, e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Notifies the listeners that the volume's record has changed. */
    void tell(QemuVolume side) {
        for (BiConsumer<String, String> listener : listeners) {
            listener.accept(side.group, side.name);
        }
    }

    /** Stops monitoring. The daemons keep running. */
    @Override
    public void close() {
        ticking.cancel(false);
        watcher.shutdown(); // Do not interrupt the thread, because it may be writing a record.
        try {
            if (!watcher.awaitTermination(PROBE_TIMEOUT.toSeconds() + 1, TimeUnit.SECONDS)) {
                LOG.warn("Mirror monitoring did not stop; a storage daemon may be hung");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        sides.values().forEach(QemuVolume::release);
    }
}
