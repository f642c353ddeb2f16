package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import sfo.protocol.model.Claim;

/**
 * An appliance's response on the hello endpoint, which works in any cluster state. Fields are append-only.
 *
 * @param version the agent's version
 * @param bootIdentity changes with every boot, but not when the agent restarts
 * @param uid identifies the actor system, and changes when the actor system restarts
 * @param cluster empty until the appliance has joined or formed a cluster
 * @param members the appliance's view of that cluster, including itself
 * @param openSaga whether an operation such as a failover or undo is running
 */
public record Hello(
        String appliance,
        String version,
        String bootIdentity,
        long uid,
        Optional<Cluster> cluster,
        List<Member> members,
        boolean openSaga,
        List<GroupClaim> groups) {
    public Hello {
        Objects.requireNonNull(appliance, "appliance");
        Objects.requireNonNull(version, "version");
        Objects.requireNonNull(bootIdentity, "bootIdentity");
        members = List.copyOf(members);
        groups = List.copyOf(groups);
    }

    /**
     * A cluster's identity, which its founder chooses and the other members adopt.
     *
     * @param formedAt when the cluster was formed, by the founder's clock
     */
    public record Cluster(String id, Instant formedAt) implements Comparable<Cluster> {
        private static final Comparator<Cluster> OLDEST_FIRST =
                Comparator.comparing(Cluster::formedAt).thenComparing(Cluster::id);

        public Cluster {
            Objects.requireNonNull(id, "id");
            Objects.requireNonNull(formedAt, "formedAt");
        }

        /** Orders clusters from oldest to newest. */
        @Override
        public int compareTo(Cluster other) {
            return OLDEST_FIRST.compare(this, other);
        }
    }

    /** @param state as in {@link sfo.protocol.control.Views.MemberView} */
    public record Member(String appliance, String address, long uid, String state) {
        public Member {
            Objects.requireNonNull(appliance, "appliance");
            Objects.requireNonNull(address, "address");
            Objects.requireNonNull(state, "state");
        }
    }

    public record GroupClaim(String group, long definitionVersion, Claim claim, boolean servedHere) {
        public GroupClaim {
            Objects.requireNonNull(group, "group");
            Objects.requireNonNull(claim, "claim");
        }
    }

    /** Whether this appliance's cluster has a member with this actor system UID that is not marked down. */
    public boolean lists(long systemUid) {
        return members.stream()
                .anyMatch(member -> member.uid() == systemUid && !member.state().equals("down"));
    }

    /** The highest of the appliance's claims. */
    @JsonIgnore
    public Claim highestClaim() {
        return groups.stream()
                .map(GroupClaim::claim)
                .max(Comparator.naturalOrder())
                .orElse(Claim.NONE);
    }
}
