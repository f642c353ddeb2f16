package sfo.it.cluster.client;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;

/**
 * An error that a program on a kernel client got, with the evidence to judge it on a machine of any speed.
 *
 * @param waited the time from the program's last change to the error
 * @param outage how long the service was away. It is measured by ping, because a client's own wait also includes its
 *     back-off, and reaches its limit before every timeout
 */
public record ClientError(Protocol protocol, String message, Duration waited, Duration outage) {
    /**
     * The longest time for which a server may stop answering before its address goes down: {@code LISTENER_PAUSE} in
     * {@code drain-clients.c}.
     */
    private static final Duration DRAIN = Duration.ofSeconds(4);

    /** How a group changes its appliance. The manual's page on clients promises less for a failover. */
    public enum Event {
        /** A move or an undo, which lets the requests in flight finish. */
        HANDOVER,
        FAILOVER
    }

    /**
     * All times are values of {@link System#nanoTime}.
     *
     * @param changes when the program's changes were acknowledged. One must precede the error
     * @param replies when the failover address answered a ping. One must precede that change
     */
    static ClientError of(
            Protocol protocol, String message, long at, NavigableSet<Long> changes, NavigableSet<Long> replies) {
        long stopped = Objects.requireNonNull(changes.lower(at));
        long resumed = Objects.requireNonNullElse(changes.higher(at), Long.MAX_VALUE);
        long down = stopped;
        long up = stopped;
        long previous = Objects.requireNonNull(replies.floor(stopped));
        for (long reply : replies.tailSet(stopped, false)) {
            if (previous < resumed && reply - previous > up - down) {
                down = previous;
                up = reply;
            }
            previous = reply;
        }
        Duration drained = Collections.min(List.of(Duration.ofNanos(down - stopped), DRAIN));
        return new ClientError(protocol, message, Duration.ofNanos(at - stopped), drained.plusNanos(up - down));
    }

    /** Whether the manual allows this error. */
    public boolean isAllowedIn(Event event) {
        return (event == Event.FAILOVER && mayBeInterruptedRequest())
                || limit().filter(limit -> outage.compareTo(limit) >= 0 && waited.compareTo(limit) >= 0)
                        .isPresent();
    }

    /** The longest outage that the client survives with its default settings. Empty if it waits for ever. */
    private Optional<Duration> limit() {
        return switch (protocol) {
            // nfs(5): without the option "soft" or "softerr", requests are retried indefinitely.
            case NFS3, NFS4 -> Optional.empty();
            // Linux, fs/smb/client: on a soft mount, which is the default, cifs_wait_for_server_reconnect() gives up
            // with EHOSTDOWN after 10 s. __cifs_reconnect() sleeps for 3 s after each failed attempt, so the client
            // is only sure to find a server that is back within 7 s.
            case SMB -> Optional.of(Duration.ofSeconds(10 - 3));
            // open-iscsi, iscsid.conf: node.session.timeo.replacement_timeout.
            case ISCSI -> Optional.of(Duration.ofMinutes(2));
        };
    }

    /**
     * Whether a request that lost its reply can end like this. An SMB client fails most such requests. An NFS client
     * repeats them, and can then find the file that its first attempt created.
     */
    private boolean mayBeInterruptedRequest() {
        return switch (protocol) {
            case NFS3, NFS4 -> message.equals("File exists");
            case SMB -> true;
            case ISCSI -> false;
        };
    }
}
