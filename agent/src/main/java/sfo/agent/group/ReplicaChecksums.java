package sfo.agent.group;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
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
    private final Replies<String, List<Long>> pending = new Replies<>();

    ReplicaChecksums(String self, BiConsumer<String, PeerMessage> send) {
        this.self = self;
        this.send = send;
    }

    @Override
    public CompletableFuture<List<Long>> ask(String appliance, String group, Volume volume, long first, int count) {
        CompletableFuture<List<Long>> reply = new CompletableFuture<>();
        String id = UUID.randomUUID().toString();
        pending.expect(id, reply);
        send.accept(appliance, new MirrorMessage.AskSums(self, group, volume, id, first, count));
        return reply;
    }

    void onAnswer(MirrorMessage.Sums answer) {
        answer.refused()
                .ifPresentOrElse(
                        why -> pending.fail(answer.id(), new HostException(why)),
                        () -> pending.complete(answer.id(), answer.sums()));
    }
}
