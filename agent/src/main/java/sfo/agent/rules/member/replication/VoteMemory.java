package sfo.agent.rules.member.replication;

import java.util.Optional;
import java.util.Set;

/**
 * The in-memory state of the replica vote.
 *
 * @param releasing the links whose held writes are to be released; these links can never be recorded as up to date
 *     again
 * @param superseded present once another appliance has claimed the group while this one still has its resources
 */
public record VoteMemory(Set<String> releasing, Optional<Superseded> superseded) {
    public static final VoteMemory EMPTY = new VoteMemory(Set.of(), Optional.empty());

    /**
     * When to let held writes complete, so that the resources can be released.
     *
     * @param releaseAt by the monotonic clock
     * @param isolated whether the lease had expired, so that no client can learn of these writes
     */
    public record Superseded(long releaseAt, boolean isolated) {}
}
