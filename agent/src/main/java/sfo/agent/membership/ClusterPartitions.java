package sfo.agent.membership;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import sfo.protocol.peer.Hello;

/**
 * Pure functions that decide, from the peers' hello replies, which cluster an agent joins and when it must leave its
 * current cluster.
 */
final class ClusterPartitions {
    private ClusterPartitions() {}

    /**
     * Chooses the peer to join: in the oldest cluster, the member whose name sorts first. That member is chosen even if
     * it reports other members as unreachable.
     */
    static Optional<Hello> toJoin(List<Hello> peers) {
        return peers.stream()
                .filter(peer -> peer.cluster().isPresent())
                .min(Comparator.comparing((Hello peer) -> peer.cluster().orElseThrow())
                        .thenComparing(Hello::appliance));
    }

    /**
     * Whether this agent forms the cluster. Of the responding appliances, the one whose name sorts first forms it, and
     * the others wait.
     */
    static boolean formsFirst(String self, List<Hello> peers) {
        return peers.stream().allMatch(peer -> self.compareTo(peer.appliance()) < 0);
    }

    /**
     * Decides whether this agent must leave its cluster and join the peer's. At most one of the two agents yields. The
     * caller must not act on the result while a saga is running.
     */
    static boolean mustYield(Hello self, Hello peer) {
        // Ignore a peer that does not list itself as a member. A peer that was just downed may still report its former
        // cluster.
        if (self.cluster().isEmpty() || peer.cluster().isEmpty() || !peer.lists(peer.uid())) {
            return false;
        }
        boolean listsPeer = self.lists(peer.uid());
        boolean listedByPeer = peer.lists(self.uid());
        if (listsPeer && listedByPeer) {
            return false;
        }
        Hello.Cluster mine = self.cluster().get();
        Hello.Cluster theirs = peer.cluster().get();
        if (!mine.id().equals(theirs.id())) {
            return mine.compareTo(theirs) > 0;
        }
        if (listsPeer) {
            return true;
        }
        if (listedByPeer) {
            return false;
        }
        return losesTie(self, peer);
    }

    /**
     * Breaks the tie when each side has downed the other. The side with the higher claim stays. If the claims are
     * equal, the larger side stays, and if the sizes are equal too, the appliance whose name sorts first.
     */
    private static boolean losesTie(Hello self, Hello peer) {
        int order = self.highestClaim().compareTo(peer.highestClaim());
        if (order == 0) {
            order = Integer.compare(self.members().size(), peer.members().size());
        }
        if (order == 0) {
            order = peer.appliance().compareTo(self.appliance());
        }
        return order < 0;
    }
}
