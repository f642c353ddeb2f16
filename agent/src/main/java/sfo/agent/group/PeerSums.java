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
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Requests {@link Mirror#sums} from another appliance. */
@FunctionalInterface
interface PeerSums {
    Duration LIMIT = Timings.SPIN_UP.plusSeconds(30);
    int TRIES = 3;

    /** Sends the request. The returned stage never completes if the peer does not answer. */
    CompletionStage<List<Long>> ask(String appliance, String group, Volume volume, long first, int count);

    /** Blocks until the peer answers, and retries after a timeout. */
    default List<Long> need(String appliance, String group, Volume volume, long first, int count) throws HostException {
        HostException silent = new HostException(appliance + " is not responding");
        for (int i = 0; i < TRIES; i++) {
            CompletableFuture<List<Long>> answer =
                    ask(appliance, group, volume, first, count).toCompletableFuture();
            try {
                return answer.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                answer.cancel(false); // Marks the request as abandoned.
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
