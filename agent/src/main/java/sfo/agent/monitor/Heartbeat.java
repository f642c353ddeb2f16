package sfo.agent.monitor;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import sfo.agent.operations.AlertOperations.Delivery;
import sfo.ops.exec.Probe;

/** Calls a dead man's switch, which raises its own alarm when the calls stop. */
record Heartbeat(URI url, Probe<Optional<Delivery>> calls) {
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    Heartbeat(URI url) {
        this(url, new Probe<>(Optional.empty()));
    }

    /** Starts a call if one is due, and does not wait for it. */
    void beat() {
        String name = "heartbeat " + Webhook.host(url);
        calls.start(INTERVAL, () -> {
            try {
                Webhook.request(url, Optional.empty());
                return Optional.of(new Delivery(name, ""));
            } catch (IOException | RuntimeException e) {
                return Optional.of(new Delivery(name, Channel.why(e)));
            }
        });
    }

    /** Empty before the first call has ended. */
    Optional<Delivery> last() {
        return calls.result();
    }
}
