package sfo.agent.group;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** Asks a peer for checksums of its backing, which need not be a replica yet. */
public final class ReplicaChecksums {
    private ReplicaChecksums() {}

    /** The checksum of the first MiB. The peer may never answer. */
    public static CompletableFuture<List<Long>> ofFirstPiece(
            GroupsPart part, String self, String peer, String group, Volume volume) {
        CompletableFuture<List<Long>> reply = new CompletableFuture<>();
        MirrorMessage.AskSums question =
                new MirrorMessage.AskSums(self, group, volume, UUID.randomUUID().toString(), 0, 1);
        part.registry().tell(new Groups.AskSums(peer, question, reply));
        return reply;
    }
}
