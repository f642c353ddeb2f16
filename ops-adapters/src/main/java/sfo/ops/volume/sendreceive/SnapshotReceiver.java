package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Target;

/** Receives snapshots on a replica, one at a time, from the primary that the export was opened for. */
final class SnapshotReceiver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);
    /** The timeout of one file system command. A sync may have to write a large page cache. */
    static final Duration COMMAND = Duration.ofMinutes(30);

    private static final Duration PAUSE = Duration.ofMillis(200);
    /** How long to wait for the thread after its sockets are closed. */
    private static final Duration ENDS = Duration.ofSeconds(10);

    interface Arrival {
        /** Called when the replica has all writes up to {@code when}, before the primary gets the acknowledgement. */
        void upTo(SnapshotReceiver by, Instant when) throws HostException;

        /** Called when the primary lacks the replica's snapshots after {@code common}. */
        void backTo(SnapshotReceiver by, Optional<String> common, Call call) throws HostException;
    }

    final Target target;
    private final String primary;
    private final SnapshotStore volume;
    private final Supplier<SSLContext> keys;
    private final Arrival arrival;
    private final ServerSocket listening;
    private final Thread thread;
    private volatile @Nullable SnapshotLink link;
    private volatile long heardAt = System.nanoTime();
    private volatile String trouble = "";

    /** @throws HostException if the receiver cannot listen on the target's address and port */
    SnapshotReceiver(Target target, String primary, SnapshotStore volume, Supplier<SSLContext> keys, Arrival arrival)
            throws HostException {
        this.target = target;
        this.primary = primary;
        this.volume = volume;
        this.keys = keys;
        this.arrival = arrival;
        try {
            listening = new ServerSocket(target.port(), 0, InetAddress.getByName(target.host()));
        } catch (IOException e) {
            throw new HostException(
                    "cannot listen for snapshots of volume " + target.volume() + " on " + target.host() + ":"
                            + target.port() + ": " + e.getMessage() + "; see: ss -ltnp sport = :" + target.port(),
                    e);
        }
        thread = Thread.ofPlatform()
                .daemon()
                .name("snapshots to " + target.export())
                .start(this::run);
    }

    private void run() {
        while (!listening.isClosed()) {
            try (SnapshotLink from = SnapshotLink.from(listening.accept(), keys)) {
                if (!from.isWith(primary)) {
                    from.refuse("only " + primary + " may send snapshots of volume " + target.volume());
                    continue;
                }
                link = from;
                if (!listening.isClosed()) {
                    take(from);
                }
            } catch (IOException | RuntimeException e) {
                if (!listening.isClosed()) {
                    LOG.info("A connection for {} closed: {}", target.export(), String.valueOf(e));
                    LockSupport.parkNanos(PAUSE.toNanos()); // Avoid a busy loop.
                }
            } finally {
                link = null;
            }
        }
    }

    private void take(SnapshotLink from) throws IOException {
        try {
            String export = from.hear();
            if (!export.equals(target.export())) {
                throw new HostException("export " + export + " does not exist");
            }
            heardAt = System.nanoTime();
            volume.requireOwn(call());
            List<String> here = volume.snapshots(call());
            String token = volume.resumeToken(call());
            from.say(((token.isEmpty() ? "" : SnapshotLink.TOKEN + token + " ") + VersionTransfer.SUPPORTED + " "
                            + String.join(" ", here))
                    .strip());
            String name = from.hear();
            if (name.startsWith(SnapshotLink.REST_OF)) {
                name = name.substring(SnapshotLink.REST_OF.length());
            } else {
                if (!token.isEmpty()) {
                    volume.dropPart(call());
                }
                volume.versions().discardInterrupted(call());
            }
            if (name.startsWith(SnapshotLink.BACK_TO)) {
                String common = name.substring(SnapshotLink.BACK_TO.length());
                arrival.backTo(this, Optional.of(common).filter(it -> !it.isEmpty()), call());
                from.say(common);
                name = from.hear();
            }
            if (name.equals(VersionTransfer.SUPPORTED)) {
                volume.removeUnfinished(call());
                VersionTransfer.receive(from, volume.versions(), SnapshotReceiver::call);
                name = from.hear();
            }
            // The primary sends an age instead of a time, because the clocks may differ.
            Instant when = RecordStamps.now().minusMillis(Long.parseLong(from.hear()));
            if (!here.contains(name)) {
                receive(from, name);
            }
            arrival.upTo(this, when);
            trouble = "";
            from.say(name);
            heardAt = System.nanoTime();
            volume.removeOld(call());
        } catch (HostException e) {
            String why = String.valueOf(e.getMessage());
            if (!why.equals(trouble)) {
                LOG.warn("Failed to receive a snapshot for {}: {}", target.export(), why);
            }
            trouble = why;
            from.refuse(why);
        }
    }

    /**
     * Receives one snapshot. After a local failure, discards the partial snapshot, which may have filled the pool.
     * After a broken connection, keeps the resume state.
     */
    private void receive(SnapshotLink from, String name) throws IOException, HostException {
        volume.removeUnfinished(call());
        try {
            volume.receive(
                    name,
                    command -> {
                        from.receive(command);
                        command.end(call());
                    },
                    call());
            volume.finish(name, call());
        } catch (IOException | HostException e) {
            volume.removeUnfinished(call());
            if (e instanceof HostException && !from.isClosed()) {
                volume.dropPart(call());
            }
            throw e;
        }
    }

    private static Call call() {
        return Call.within(COMMAND);
    }

    /** Whether the primary is connected now, or was last heard from less than {@code patience} ago. */
    boolean hears(Duration patience) {
        return link != null || System.nanoTime() - heardAt < patience.toNanos();
    }

    /** Why the last transfer failed; empty if it succeeded. */
    String trouble() {
        return trouble;
    }

    void closeIfSilent() {
        SnapshotLink now = link;
        if (now != null) {
            now.closeIfSilent();
        }
    }

    /** Aborts any transfer in progress. Do not call it while holding a monitor that {@link Arrival} needs. */
    @Override
    public void close() {
        try {
            listening.close();
        } catch (IOException gone) {
            // Already closed.
        }
        SnapshotLink now = link;
        if (now != null) {
            now.close();
        }
        try {
            thread.join(ENDS.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
