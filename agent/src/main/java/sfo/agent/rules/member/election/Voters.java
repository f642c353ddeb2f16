package sfo.agent.rules.member.election;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Immutable sets of appliances that have answered. */
public final class Voters {
    private Voters() {}

    public static Set<String> with(Set<String> voters, String another) {
        return Stream.concat(voters.stream(), Stream.of(another)).collect(Collectors.toUnmodifiableSet());
    }
}
