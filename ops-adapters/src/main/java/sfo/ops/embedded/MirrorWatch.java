package sfo.ops.embedded;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.embedded.Volumes.Entry;
import sfo.ops.embedded.Volumes.Running;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.faults.Faults;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Polls an appliance's mirrors to record broken links, run resyncs and notify listeners. */
final class MirrorWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorWatch.class);
    private static final long EVERY_MILLIS = 40;

    private record Seen(Entry entry, Running running) {}

    private final EmbeddedHost host;
    private final Volumes volumes;
    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();
    private final Map<VolumeId, Seen> seen = new HashMap<>();
    private final ScheduledExecutorService timer;
    private boolean started;

    MirrorWatch(EmbeddedHost host, Volumes volumes) {
        this.host = host;
        this.volumes = volumes;
        this.timer = Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform()
                .daemon()
                .name("embedded-mirrors-" + host.appliance())
                .factory());
    }

    void add(BiConsumer<String, String> listener) {
        listeners.add(listener);
        resume();
    }

    /** Starts polling even without a listener, to complete a resync that this or a previous agent began. */
    synchronized void resume() {
        if (started || timer.isShutdown()) {
            return;
        }
        started = true;
        var _ = timer.scheduleWithFixedDelay(
                () -> {
                    if (!host.hasPower()) {
                        timer.shutdown();
                        return;
                    }
                    pollAll();
                },
                0,
                EVERY_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Stops polling. This object writes nothing after the method returns. */
    @Override
    public void close() {
        synchronized (this) {
            timer.shutdown();
        }
        try {
            if (!timer.awaitTermination(10, TimeUnit.SECONDS)) {
                LOG.warn("timed out stopping the mirror monitor of {}", host.appliance());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void pollAll() {
        try {
            for (VolumeId id : volumes.all()) {
                pollVolume(id);
            }
        } catch (IOException | HostException | RuntimeException e) {
            LOG.warn("failed to check the mirrors of {}: {}", host.appliance(), e.getMessage(), e);
        }
    }

    private void pollVolume(VolumeId id) throws IOException, HostException {
        if (volumes.entry(id).isEmpty()) {
            return;
        }
        Entry entry = volumes.settle(id);
        tell(id, entry);
        if (entry.sync() == Sync.SYNCING && volumes.running(id).role() == Role.PRIMARY) {
            host.faults().around("mirror-copy", Faults.APPLY, Call.within(Duration.ofMinutes(1)), () -> {
                host.change(() -> copy(id));
                return true;
            });
            tell(id, volumes.need(id));
        }
    }

    private void copy(VolumeId id) throws IOException {
        Entry entry = volumes.settle(id);
        if (entry.sync() == Sync.SYNCING) {
            Volumes theirs = new Volumes(host.world(), volumes.running(id).peer());
            Disk.copyTree(volumes.data(id), theirs.data(id));
            volumes.record(id, entry.with(Sync.REPLICATING));
        }
    }

    private void tell(VolumeId id, Entry entry) throws IOException {
        Seen now = new Seen(entry, volumes.running(id));
        if (!now.equals(seen.put(id, now))) {
            listeners.forEach(listener -> listener.accept(id.group(), id.volume()));
        }
    }
}
