package sfo.agent.rules.group;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage.Beat;

/** Predicts what a group can no longer do while some of its voters are missing. */
public final class VoterRules {
    private VoterRules() {}

    /** Reports if the voters that currently respond are too few to elect a successor to the active appliance. */
    public static Optional<Reason> againstFailover(GroupViews.Known known, String self) {
        GroupDefinition group = known.state().definition().orElseThrow();
        String active = known.state().claim().appliance();
        Set<String> remaining = respondingWithout(known, self, active);
        boolean hasCandidate = group.members().stream().anyMatch(remaining::contains);
        return active.isEmpty() || !hasCandidate || GroupRules.suffice(group, remaining)
                ? Optional.empty()
                : Optional.of(noMajority("a failover", group, remaining, active));
    }

    /**
     * Refuses a handover if the group uses a lease or the replica vote and no majority can vote. The receiver's lease
     * would expire, and the giver could not serve again if the handover failed.
     */
    public static Optional<Reason> againstHandover(GroupState journal, String self, Collection<Beat> heartbeats) {
        GroupDefinition group = journal.definition().orElseThrow();
        Set<String> voting = voting(journal, self, heartbeats);
        return (group.gated() || journal.replicas().enforced()) && !GroupRules.isMajority(group, voting)
                ? Optional.of(noMajority("a handover", group, voting, ""))
                : Optional.empty();
    }

    /** This appliance and its responding peers, excluding those that abstain. */
    public static Set<String> voting(GroupState journal, String self, Collection<Beat> heartbeats) {
        return Stream.concat(
                        Stream.of(self).filter(any -> !journal.abstains()),
                        heartbeats.stream().filter(beat -> !beat.abstains()).map(Beat::from))
                .collect(Collectors.toSet());
    }

    /** @param excluded an appliance that cannot take part anyway; or empty */
    public static Reason noMajority(String operation, GroupDefinition group, Set<String> available, String excluded) {
        String missing = missing(group, available, excluded);
        return ReasonCode.NO_MAJORITY.blocks(
                operation + " needs a majority of the voters, and " + missing + " cannot vote",
                "start " + missing + ", or check the status there");
    }

    /** Warns if stopping {@code member} would interrupt clients even after the group has moved away from it. */
    public static List<Reason> outagesWithout(GroupViews.Known known, String self, String member) {
        GroupDefinition group = known.state().definition().orElseThrow();
        List<Reason> reasons = new ArrayList<>(MaintenanceRules.outages(group, member));
        Set<String> remaining = respondingWithout(known, self, member);
        remaining.removeAll(known.abstaining());
        if (group.tiebreaker().isPresent()
                && ReasonCode.AUTO_FAILOVER_UNAVAILABLE.isIn(known.notes())
                && !known.heard().isEmpty()) {
            reasons.add(ReasonCode.MAINTENANCE_OUTAGE.warns(
                    "stopping " + member + " now stops the clients of group " + group.name()
                            + ": the tie-breaker is unavailable",
                    "for the cause, run: sfo status " + group.name()));
        }
        boolean needsMajority = group.gated()
                || ((known.state().replicas().enforced() || !known.state().mayWriteAlone()) && !group.isSpare(member));
        if (needsMajority && group.voters().size() > 2 && !GroupRules.isMajority(group, remaining)) {
            String missing = missing(group, remaining, member);
            reasons.add(ReasonCode.MAINTENANCE_OUTAGE.warns(
                    "stopping " + member + " now stops the clients of group " + group.name() + ": " + missing
                            + " cannot vote, so no majority would remain",
                    "first start " + missing + ", or check the status there"));
        }
        return reasons;
    }

    private static Set<String> respondingWithout(GroupViews.Known known, String self, String appliance) {
        Set<String> responding = new HashSet<>(known.heard());
        responding.add(self);
        responding.remove(appliance);
        return responding;
    }

    private static String missing(GroupDefinition group, Set<String> available, String excluded) {
        return group.voters().stream()
                .filter(voter -> !available.contains(voter) && !voter.equals(excluded))
                .collect(Collectors.joining(", "));
    }
}
