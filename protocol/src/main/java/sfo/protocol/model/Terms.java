package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A group's quorum settings: its home, members, witnesses, lease and tie-breaker. A change needs the voters' agreement.
 *
 * @param home empty if unchanged
 * @param members empty if unchanged
 */
public record Terms(
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        String home,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> members,

        List<String> witnesses,
        Optional<Lease> lease,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Tiebreaker> tiebreaker) {
    public Terms withTiebreaker(Optional<Tiebreaker> share) {
        return new Terms(home, members, witnesses, lease, share);
    }

    /** Leaves the home and members unchanged. */
    public Terms(List<String> witnesses, Optional<Lease> lease) {
        this("", List.of(), witnesses, lease, Optional.empty());
    }

    /** Fills in the home and members where they are empty. */
    Terms or(String thisHome, List<String> these) {
        return new Terms(
                home.isEmpty() ? thisHome : home, members.isEmpty() ? these : members, witnesses, lease, tiebreaker);
    }

    /** Clears the home and members where they equal those of the argument. */
    Terms besides(Terms those) {
        return new Terms(
                home.equals(those.home) ? "" : home,
                members.equals(those.members) ? List.of() : members,
                witnesses,
                lease,
                tiebreaker);
    }

    /** A copy with another home and other members. */
    public Terms of(String otherHome, List<String> others) {
        return new Terms(otherHome, others, witnesses, lease, tiebreaker);
    }

    /** Whether the group can go on after the loss of one voter. */
    public boolean hasThirdVote() {
        return tiebreaker.isPresent() || members.size() + witnesses.size() >= 3;
    }

    boolean hasVoter(String appliance) {
        return members.contains(appliance) || witnesses.contains(appliance);
    }

    /** Members and witnesses. */
    Set<String> voters() {
        Set<String> all = new TreeSet<>(members);
        all.addAll(witnesses);
        return all;
    }
}
