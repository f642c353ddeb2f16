package sfo.agent.group;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.PeerMessage;

/**
 * Asks a peer for checksums of a volume's backing storage, even if that storage is not a replica yet. This class is not
 * an actor, because a resync must continue while the actor system restarts. Thread-safe.
 */
public final class ReplicaChecksums implements PeerSums {
    private final String self;
    private final BiConsumer<String, PeerMessage> send;
    private final Map<String, CompletableFuture<List<Long>>> pending = new ConcurrentHashMap<>();

    ReplicaChecksums(String self, BiConsumer<String, PeerMessage> send) {
        this.self = self;
        this.send = send;
    }

    @Override
    public CompletableFuture<List<Long>> ask(String appliance, String group, Volume volume, long first, int count) {
        CompletableFuture<List<Long>> reply = new CompletableFuture<>();
        String id = UUID.randomUUID().toString();
        pending.values().removeIf(CompletableFuture::isDone);
        pending.put(id, reply);
        send.accept(appliance, new MirrorMessage.AskSums(self, group, volume, id, first, count));
        return reply;
    }

    void onAnswer(MirrorMessage.Sums answer) {
        CompletableFuture<List<Long>> reply = pending.remove(answer.id());
        if (reply != null) {
            answer.refused()
                    .ifPresentOrElse(
                            why -> reply.completeExceptionally(new HostException(why)),
                            () -> reply.complete(answer.sums()));
        }
    }
}
