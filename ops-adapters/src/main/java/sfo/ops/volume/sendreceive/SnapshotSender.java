package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Target;

/**
 * Periodically sends the primary's changes since the last snapshot that both appliances have. The next snapshot is
 * taken only after the previous one has arrived. Sending stops at the first snapshot that fails to arrive.
 */
final class SnapshotSender {
    final Target target;
    private final SnapshotStore volume;
    private final Supplier<SSLContext> keys;
    private final Duration every;
    private final long limit;
    private final SnapshotMirror.Heard listener;
    private final VersionTransfer versions;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final ReentrantLock round = new ReentrantLock();
    private volatile @Nullable SnapshotLink link;
    /** The deadline of the final snapshot. */
    private volatile Optional<Call> last = Optional.empty();

    /** @param limit in bytes per second, or 0 for none. The final snapshot ignores it, because clients are waiting */
    SnapshotSender(
            Target target,
            SnapshotStore volume,
            Supplier<SSLContext> keys,
            Duration every,
            long limit,
            SnapshotMirror.Heard listener) {
        this.target = target;
        this.volume = volume;
        this.keys = keys;
        this.every = every;
        this.limit = limit;
        this.listener = listener;
        this.versions = new VersionTransfer(volume);
    }

    /** @throws HostException unless both appliances have the same latest snapshot */
    void needEqual(Call call) throws HostException {
        connected(to -> {
            Optional<String> here = volume.last(call);
            Optional<String> there = names(to.hear()).stream().reduce((earlier, later) -> later);
            if (here.isEmpty() || !here.equals(there)) {
                throw new HostException(
                        "volume " + target.volume() + " has " + here.orElse("no snapshot") + " here, and "
                                + there.orElse("none") + " on " + target.host()
                                + "; the two must match after a switchover, so try again once the volume is replicated");
            }
            confirm(to, here.get(), RecordStamps.now());
            return true;
        });
    }

    void start() {
        Thread.ofPlatform().daemon().name("snapshots of " + target.export()).start(this::run);
    }

    private void run() {
        try {
            do {
                round.lock();
                try {
                    if (ended.getCount() > 0) {
                        send();
                    }
                } finally {
                    round.unlock();
                }
            } while (!ended.await(every.toMillis(), TimeUnit.MILLISECONDS));
        } catch (HostException | RuntimeException e) {
            if (ended.getCount() > 0) {
                ended.countDown();
                listener.failed(this, String.valueOf(e.getMessage()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Sends the final snapshot and stops. Call it after all writers have stopped.
     *
     * @throws HostException if the snapshot does not arrive
     */
    void finish(Call call) throws HostException {
        boolean works = ended.getCount() > 0;
        last = Optional.of(call);
        ended.countDown();
        try {
            if (!works || !round.tryLock(call.left().toMillis(), TimeUnit.MILLISECONDS)) {
                throw new HostException(
                        "the last snapshot of volume " + target.volume() + " has not arrived on " + target.host());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is shutting down", e);
        }
        try {
            send();
        } finally {
            round.unlock();
        }
    }

    /** Aborts any transfer in progress. */
    void stop() {
        ended.countDown();
        SnapshotLink now = link;
        if (now != null) {
            now.close();
        }
    }

    /**
     * Closes the link if it has been idle for too long, or if the final snapshot's deadline has passed. Call once a
     * second.
     */
    void closeIfSilent() {
        SnapshotLink now = link;
        if (now != null) {
            now.closeIfSilent();
            if (last.filter(call -> call.left().isZero()).isPresent()) {
                now.close();
            }
        }
    }

    private void send() throws HostException {
        boolean all;
        do {
            try {
                all = connected(this::sendNext);
            } catch (HostException e) {
                if (!versions.abandon(e)) {
                    throw e;
                }
                all = false;
            }
        } while (!all && (ended.getCount() > 0 || last.isPresent()));
    }

    /** Resumes an interrupted transfer, or else sends a new snapshot. */
    private boolean sendNext(SnapshotLink to) throws IOException, HostException {
        String heard = to.hear();
        List<String> there = names(heard);
        volume.finishThoseOf(there, call());
        Optional<SnapshotStore.Rest> rest = !there.isEmpty() && there.get(0).startsWith(SnapshotLink.TOKEN)
                ? volume.rest(there.get(0).substring(SnapshotLink.TOKEN.length()), call())
                : Optional.empty();
        if (rest.isPresent()) {
            deliver(to, SnapshotLink.REST_OF, rest.get());
            return false;
        }
        Optional<String> common =
                volume.snapshots(call()).stream().filter(there::contains).reduce((earlier, later) -> later);
        Optional<String> newest = there.stream()
                .filter(name -> !name.startsWith(SnapshotLink.TOKEN))
                .reduce((earlier, later) -> later);
        if (!newest.equals(common)) {
            to.say(SnapshotLink.BACK_TO + common.orElse(""));
            need(to, common.orElse(""));
        }
        Instant when = RecordStamps.now();
        Optional<String> base = common.filter(name -> heard.contains(VersionTransfer.SUPPORTED));
        String delivered;
        if (common.isPresent() && volume.isAsIn(common.get(), call())) {
            delivered = common.get();
            if (base.isPresent()) {
                versions.send(to, base.get(), Optional.empty(), this::currentLimit, this::call);
            }
            confirm(to, common.get(), when);
        } else {
            volume.removeUnfinished(call());
            String name = volume.take(there, call());
            delivered = name;
            Optional<String> version = base.isPresent()
                    ? versions.send(to, base.get(), Optional.of(name), this::currentLimit, this::call)
                    : Optional.empty();
            Streaming changes = version.isPresent()
                    ? volume.versions().sendAfter(name, base.orElseThrow(), version.get())
                    : volume.send(name, common);
            deliver(to, "", new SnapshotStore.Rest(name, when, changes));
        }
        versions.completed();
        listener.delivered(this, when, SnapshotStore.progress(delivered));
        volume.removeOld(call());
        return true;
    }

    private void deliver(SnapshotLink to, String how, SnapshotStore.Rest snapshot) throws IOException, HostException {
        try (Streaming changes = snapshot.stream()) {
            to.say(how + snapshot.name());
            to.say(age(snapshot.taken()));
            to.send(changes, this::currentLimit);
        }
        need(to, snapshot.name());
        volume.finish(snapshot.name(), call());
    }

    private long currentLimit() {
        return ended.getCount() > 0 ? limit : 0;
    }

    private static List<String> names(String heard) {
        return Stream.of(heard.split(" "))
                .filter(name -> !name.isEmpty() && !name.equals(VersionTransfer.SUPPORTED))
                .toList();
    }

    /** Tells the replica that a snapshot which it already has is still current. */
    private static void confirm(SnapshotLink to, String name, Instant when) throws IOException, HostException {
        to.say(name);
        to.say(age(when));
        need(to, name);
    }

    private static String age(Instant when) {
        return String.valueOf(Duration.between(when, RecordStamps.now()).toMillis());
    }

    static void need(SnapshotLink to, String name) throws IOException, HostException {
        String arrived = to.hear();
        if (!arrived.equals(name)) {
            throw new IOException("the replica reported snapshot \"" + arrived + "\"; expected " + name);
        }
    }

    private interface Talk {
        /** @return whether the replica has every write from before this exchange */
        boolean with(SnapshotLink to) throws IOException, HostException;
    }

    private boolean connected(Talk talk) throws HostException {
        try (SnapshotLink to = SnapshotLink.to(target, keys.get())) {
            link = to;
            to.say(target.export());
            return talk.with(to);
        } catch (IOException e) {
            throw new HostException(
                    "cannot send snapshots of volume " + target.volume() + " to " + target.host() + ": "
                            + e.getMessage() + "; on that appliance, run: sfo volume show " + target.volume(),
                    e);
        } finally {
            link = null;
        }
    }

    private Call call() {
        return last.orElseGet(() -> Call.within(SnapshotReceiver.COMMAND));
    }
}
