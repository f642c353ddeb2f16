package sfo.agent.group;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.Volume;

/** {@link Mirror#sums} of another appliance. */
@FunctionalInterface
interface PeerSums {
    Duration LIMIT = Duration.ofSeconds(30);
    int TRIES = 3;

    /** It may never answer. */
    CompletionStage<List<Long>> ask(String appliance, String group, Volume volume, long first, int count);

    /** Waits for the answer, and asks again where none comes. On a thread for blocking work. */
    default List<Long> need(String appliance, String group, Volume volume, long first, int count) throws HostException {
        HostException silent = new HostException(appliance + " is not responding");
        for (int i = 0; i < TRIES; i++) {
            CompletableFuture<List<Long>> answer =
                    ask(appliance, group, volume, first, count).toCompletableFuture();
            try {
                return answer.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                answer.cancel(false); // nobody waits for it any more
                silent = new HostException(
                        appliance + " did not send the checksums of its replica of volume " + volume.name(), e);
            } catch (ExecutionException e) {
                throw new HostException(
                        appliance + " cannot read its replica of volume " + volume.name() + ": "
                                + String.valueOf(
                                        e.getCause() == null ? e : e.getCause().getMessage()),
                        e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new HostException("the agent is stopping", e);
            }
        }
        throw silent;
    }
}
