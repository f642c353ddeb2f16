package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One inotify instance for all volumes. A watch neither keeps a file system busy nor wakes its disks. */
final class DirectoryEvents implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryEvents.class);

    private final Map<WatchKey, Map<Worker, Predicate<String>>> watches = new ConcurrentHashMap<>();
    private @Nullable WatchService service;

    /** Wakes the worker when an entry with a matching name changes, for as long as the directory exists. */
    void watch(Path directory, Predicate<String> names, Worker worker) {
        try {
            if (Files.isDirectory(directory)) {
                WatchKey key = directory.register(
                        service(),
                        StandardWatchEventKinds.ENTRY_CREATE,
                        StandardWatchEventKinds.ENTRY_DELETE,
                        StandardWatchEventKinds.ENTRY_MODIFY);
                watches.computeIfAbsent(key, any -> new ConcurrentHashMap<>()).put(worker, names);
            }
        } catch (IOException | ClosedWatchServiceException e) {
            LOG.warn("Cannot watch {}, so it is checked only once a minute: {}", directory, e.toString());
        }
    }

    private synchronized WatchService service() throws IOException {
        if (service == null) {
            WatchService created = Path.of("/").getFileSystem().newWatchService();
            Thread.ofPlatform().daemon().name("directory-events").start(() -> dispatch(created));
            service = created;
        }
        return service;
    }

    private void dispatch(WatchService from) {
        try {
            while (true) {
                WatchKey key = from.take();
                for (WatchEvent<?> event : key.pollEvents()) {
                    watches.getOrDefault(key, Map.of()).forEach((worker, names) -> {
                        if (event.kind().equals(StandardWatchEventKinds.OVERFLOW)
                                || names.test(String.valueOf(event.context()))) {
                            worker.wake();
                        }
                    });
                }
                if (!key.reset()) {
                    watches.remove(key);
                }
            }
        } catch (ClosedWatchServiceException | InterruptedException stopped) {
            watches.clear();
        }
    }

    @Override
    public synchronized void close() {
        try {
            if (service != null) {
                service.close();
            }
        } catch (IOException e) {
            LOG.warn("Cannot close the inotify instance: {}", e.toString());
        }
    }
}
