package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.state.MirrorRecord;

/** Has each volume inspected after the kernel's events about it, and every second. */
final class DrbdWatcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdWatcher.class);
    private static final Pattern RESOURCE = Pattern.compile(" name:(\\S+)");

    /** The delay for coalescing events, because DRBD reports one change in several lines. */
    private static final long COALESCE_MILLIS = 50;

    /** Each volume has its own thread, because attaching a large disk holds the volume's lock for a minute or more. */
    private record Watched(Path record, Consumer<Predicate<MirrorRecord>> inspection, ThreadPoolExecutor thread) {}

    private final Exec exec;
    private final List<Watched> volumes = new CopyOnWriteArrayList<>();

    /** It drops the events that arrive during shutdown. */
    private final ScheduledThreadPoolExecutor watcher = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("drbd-watch").factory(), new ThreadPoolExecutor.DiscardPolicy());

    /** The resources with kernel events since their last inspection. */
    private final Set<String> told = ConcurrentHashMap.newKeySet();

    /** Accessed only on the watcher's thread. */
    private @Nullable Process events;

    DrbdWatcher(Exec exec) {
        this.exec = exec;
    }

    void start() {
        var _ = watcher.scheduleWithFixedDelay(this::tick, 0, 1, TimeUnit.SECONDS);
    }

    /** @param inspection takes a test of whether the kernel's state may have changed */
    void add(Path record, Consumer<Predicate<MirrorRecord>> inspection) {
        var queue = new LinkedBlockingQueue<Runnable>();
        var thread = new ThreadPoolExecutor(
                0, 1, 10, TimeUnit.SECONDS, queue, watcher.getThreadFactory(), watcher.getRejectedExecutionHandler());
        volumes.add(new Watched(record, inspection, thread));
    }

    boolean hasUnseenEvent(MirrorRecord record) {
        return told.contains(Drbdadm.resource(record.volume()));
    }

    /** Starts the process that reports the events of all resources. While it is not running, each resource is polled. */
    private void tick() {
        boolean listens = events != null && events.isAlive();
        if (!listens && volumes.stream().anyMatch(volume -> Files.exists(volume.record()))) {
            try {
                events = exec.follow(List.of("drbdsetup", "events2"), this::onEvent);
            } catch (HostException e) {
                LOG.debug("Cannot read the DRBD status: {}", e.getMessage());
            }
        }
        volumes.stream()
                .filter(volume -> volume.thread().getQueue().isEmpty())
                .forEach(volume -> inspect(volume, _ -> !listens));
    }

    private static void inspect(Watched volume, Predicate<MirrorRecord> changed) {
        if (!Files.notExists(volume.record())) {
            volume.thread().execute(() -> volume.inspection().accept(changed));
        }
    }

    private void onEvent(String event) {
        Matcher name = RESOURCE.matcher(event);
        if (name.find() && told.add(name.group(1))) {
            var _ = watcher.schedule(() -> lookAt(name.group(1)), COALESCE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void lookAt(String resource) {
        told.remove(resource);
        volumes.forEach(volume ->
                inspect(volume, record -> Drbdadm.resource(record.volume()).equals(resource)));
    }

    @Override
    public void close() {
        watcher.execute(() -> {
            if (events != null) {
                events.destroy();
            }
        });
        watcher.shutdown();
        volumes.forEach(volume -> volume.thread().shutdown());
    }
}
