package sfo.agent.group;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.HostException;

/**
 * The replies that peers still owe, by a key that the reply repeats. An entry lasts until its future completes, whether by
 * the reply, a timeout or a cancellation. A reply without an entry is dropped. Thread-safe.
 */
final class Replies<K, R> {
    private record Expected<R>(CompletableFuture<R> reply, Runnable onWorking) {}

    private final Map<K, Expected<R>> expected = new ConcurrentHashMap<>();

    /** Call before the request is sent. It replaces an earlier request with the same key. */
    void expect(K key, CompletableFuture<R> reply) {
        expect(key, reply, () -> {});
    }

    /** @param onWorking runs each time the peer reports that it needs more time */
    void expect(K key, CompletableFuture<R> reply, Runnable onWorking) {
        var entry = new Expected<>(reply, onWorking);
        expected.put(key, entry);
        var _ = reply.whenComplete((result, failure) -> expected.remove(key, entry));
    }

    /**
     * Sends a request, and blocks until its reply arrives.
     *
     * @param silence the error if it does not arrive within the limit
     */
    R ask(K key, Runnable send, Duration limit, String silence) throws HostException {
        CompletableFuture<R> reply = new CompletableFuture<>();
        expect(key, reply);
        try {
            send.run();
            return reply.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw new HostException(silence, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is stopping", e);
        } finally {
            reply.cancel(false);
        }
    }

    void complete(K key, R reply) {
        find(key).ifPresent(entry -> entry.reply().complete(reply));
    }

    void fail(K key, HostException refusal) {
        find(key).ifPresent(entry -> entry.reply().completeExceptionally(refusal));
    }

    void onWorking(K key) {
        find(key).ifPresent(entry -> entry.onWorking().run());
    }

    private Optional<Expected<R>> find(K key) {
        return Optional.ofNullable(expected.get(key));
    }
}
