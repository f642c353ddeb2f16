package sfo.agent.monitor;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.operations.AlertOperations.Delivery;
import sfo.ops.api.Call;

/**
 * Delivers messages to one channel in order, on a thread of its own, and retries. A full queue drops its oldest
 * message.
 */
final class Outbox implements AutoCloseable {
    static final int CAPACITY = 100;
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final int MAX_DOUBLINGS = 6;

    private final Channel channel;
    private final Duration firstRetry;
    private final Deque<Message> queue = new ArrayDeque<>();
    private final Thread thread;
    private volatile Optional<Delivery> last = Optional.empty();

    Outbox(Channel channel, Duration firstRetry) {
        this.channel = channel;
        this.firstRetry = firstRetry;
        this.thread =
                Thread.ofPlatform().daemon().name("alerts " + channel.name()).unstarted(this::run);
    }

    Outbox start() {
        thread.start();
        return this;
    }

    /**
     * Queues a message without waiting for the receiver. Ends a pause between retries, because the new message may be
     * urgent.
     */
    synchronized void add(Message message) {
        if (queue.size() == CAPACITY) {
            LOG.warn(
                    "The queue of {} is full; dropped: {}",
                    channel.name(),
                    queue.removeFirst().title());
        }
        queue.addLast(message);
        notifyAll();
    }

    private void run() {
        try {
            int failures = 0;
            while (true) {
                Message next = next();
                if (isFinished(next, failures)) {
                    failures = 0;
                    remove(next);
                } else {
                    pause(firstRetry.toMillis() << Math.min(failures++, MAX_DOUBLINGS));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isFinished(Message message, int failures) {
        try {
            send(message);
            return true;
        } catch (Channel.Rejected | RuntimeException e) {
            LOG.error("{} did not accept \"{}\", which is dropped: {}", channel.name(), message.title(), e.toString());
            return true;
        } catch (IOException e) {
            if (failures == 0) {
                LOG.warn("Cannot deliver an alert to {}; retrying: {}", channel.name(), e.toString());
            }
            return false;
        }
    }

    private void send(Message message) throws IOException {
        try {
            channel.send(message);
            last = Optional.of(new Delivery(channel.name(), ""));
        } catch (IOException | RuntimeException e) {
            last = Optional.of(new Delivery(channel.name(), Channel.why(e)));
            throw e;
        }
    }

    /** Sends a message past the queue, without a retry. */
    Delivery sendNow(Message message) {
        try {
            send(message);
            return new Delivery(channel.name(), "");
        } catch (IOException e) {
            return new Delivery(channel.name(), Channel.why(e));
        }
    }

    /** The result of the latest attempt; empty before the first. */
    Optional<Delivery> last() {
        return last;
    }

    private synchronized Message next() throws InterruptedException {
        while (queue.isEmpty()) {
            wait();
        }
        return queue.getFirst();
    }

    private synchronized void remove(Message message) {
        queue.remove(message);
    }

    private synchronized void pause(long millis) throws InterruptedException {
        Message newest = queue.getLast();
        Call pause = Call.within(Duration.ofMillis(millis));
        while (queue.getLast().equals(newest) && !pause.left().isZero()) {
            wait(pause.left().toMillis() + 1);
        }
    }

    @Override
    public synchronized void close() {
        if (!queue.isEmpty()) {
            LOG.warn("Stopping with {} undelivered alerts for {}", queue.size(), channel.name());
        }
        thread.interrupt();
    }
}
