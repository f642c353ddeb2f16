package sfo.ops.network.gate;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.network.RawSocket;

/**
 * Follows the kernel's nftables events, and calls a listener when the watched table may have changed. Starts no
 * process.
 */
final class RulesetWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RulesetWatch.class);
    private static final Duration WAIT = Duration.ofSeconds(10);

    private final Namespace host;
    private final String table;
    private final Runnable listener;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile boolean closed;

    RulesetWatch(Namespace host, String table, Runnable listener) {
        this.host = host;
        this.table = table;
        this.listener = listener;
    }

    /** Starts watching, unless already started. */
    void start() {
        if (!started.getAndSet(true)) {
            Thread.ofPlatform().daemon().name("ruleset-watch").start(this::run);
        }
    }

    private void run() {
        while (!closed) {
            try (RawSocket events = RawSocket.rulesetEvents(host, Call.within(WAIT))) {
                listener.run(); // Notify now, because events may have been missed before the socket opened.
                while (!closed) {
                    RawSocket.await(List.of(events), WAIT.toMillis());
                    if (events.receive().filter(this::namesTable).isPresent()) {
                        listener.run();
                    }
                }
            } catch (HostException e) {
                // This can happen when the reload of a large ruleset overflows the socket's buffer.
                LOG.warn("cannot follow nftables events, retrying: {}", e.getMessage());
                listener.run();
                LockSupport.parkNanos(WAIT.toNanos());
            }
        }
    }

    /**
     * Whether the event may concern the watched table. Every event about a table, chain or rule carries the table's
     * name.
     */
    private boolean namesTable(byte[] message) {
        return new String(message, StandardCharsets.ISO_8859_1).contains(table);
    }

    @Override
    public void close() {
        closed = true;
    }
}
