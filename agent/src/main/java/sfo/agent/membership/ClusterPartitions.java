package sfo.agent.membership;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import sfo.protocol.peer.Hello;

/** Decides from the hello replies which cluster an agent joins, and when it leaves its own. Pure functions. */
final class ClusterPartitions {
    enum Verdict {
        /** Both are in the same cluster, or soon will be. */
        STAY,
        /** Restart the actor system and join the peer's cluster. */
        YIELD
    }

    private ClusterPartitions() {}

    /**
     * The peer to join: the member of the oldest cluster with the lowest name, even if it sees others as unreachable.
     */
    static Optional<Hello> toJoin(List<Hello> peers) {
        return peers.stream()
                .filter(peer -> peer.cluster().isPresent())
                .min(Comparator.comparing((Hello peer) -> peer.cluster().orElseThrow())
                        .thenComparing(Hello::appliance));
    }

    /**
     * Whether this agent forms the cluster. The responding appliance with the lowest name does, and the others wait.
     */
    static boolean formsFirst(String self, List<Hello> peers) {
        return peers.stream().allMatch(peer -> self.compareTo(peer.appliance()) < 0);
    }

    /**
     * Decides whether this agent must leave its cluster for the peer's. Two agents never both yield. The caller must
     * wait until no saga is open.
     */
    static Verdict judge(Hello self, Hello peer) {
        // Ignore a peer that does not list itself as a member. A peer that was just downed may still report its former
        // cluster.
        if (self.cluster().isEmpty() || peer.cluster().isEmpty() || !peer.lists(peer.uid())) {
            return Verdict.STAY;
        }
        boolean listsPeer = self.lists(peer.uid());
        boolean listedByPeer = peer.lists(self.uid());
        if (listsPeer && listedByPeer) {
            return Verdict.STAY;
        }
        Hello.Cluster mine = self.cluster().get();
        Hello.Cluster theirs = peer.cluster().get();
        if (!mine.id().equals(theirs.id())) {
            return mine.compareTo(theirs) > 0 ? Verdict.YIELD : Verdict.STAY;
        }
        if (listsPeer) {
            return Verdict.YIELD;
        }
        if (listedByPeer) {
            return Verdict.STAY;
        }
        return leftEachOther(self, peer);
    }

    /**
     * Breaks the tie when each side has downed the other: the higher claim stays, then the larger side, then the lower
     * name.
     */
    private static Verdict leftEachOther(Hello self, Hello peer) {
        int order = self.highestClaim().compareTo(peer.highestClaim());
        if (order == 0) {
            order = Integer.compare(self.members().size(), peer.members().size());
        }
        if (order == 0) {
            order = peer.appliance().compareTo(self.appliance());
        }
        return order < 0 ? Verdict.YIELD : Verdict.STAY;
    }
}
