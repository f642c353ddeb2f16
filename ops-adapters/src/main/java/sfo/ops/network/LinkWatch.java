package sfo.ops.network;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/** Follows the kernel's link events, and caches the host's links between them. */
final class LinkWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkWatch.class);
    private static final Duration WAIT = Duration.ofSeconds(10);

    private final Ip ip;
    private final Namespace host;
    private List<Ip.Link> links = List.of();
    private volatile boolean closed;

    LinkWatch(Ip ip, Namespace host) {
        this.ip = ip;
        this.host = host;
    }

    /** After each event, {@code listener} is called for every group that has a namespace here. */
    void start(Consumer<String> listener) {
        Thread thread = new Thread(() -> run(listener), "link-watch");
        thread.setDaemon(true);
        thread.start();
    }

    private void run(Consumer<String> listener) {
        while (!closed) {
            try (RawSocket events = RawSocket.linkEvents(host, Call.within(WAIT))) {
                changed(listener); // Events may have been missed.
                while (!closed) {
                    RawSocket.await(List.of(events), WAIT.toMillis());
                    if (events.receive().isPresent()) {
                        changed(listener);
                    }
                }
            } catch (HostException e) {
                LOG.warn("cannot follow link events, retrying: {}", e.getMessage());
                LockSupport.parkNanos(WAIT.toNanos());
            }
        }
    }

    private void changed(Consumer<String> listener) throws HostException {
        synchronized (this) {
            links = List.of();
        }
        Namespace.groupHosts().forEach(group -> listener.accept(group.argument().substring(Namespace.PREFIX.length())));
    }

    synchronized List<Ip.Link> links(Call call) throws HostException {
        if (links.isEmpty()) {
            links = ip.links(host, call);
        }
        return links;
    }

    @Override
    public void close() {
        closed = true;
    }
}
