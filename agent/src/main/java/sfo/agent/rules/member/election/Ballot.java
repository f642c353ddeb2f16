package sfo.agent.rules.member.election;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/**
 * A candidate's count of the votes for its claim.
 *
 * @param group the definition that names the voters
 * @param basis why the candidate takes its replica for current; empty if it does not rely on that
 * @param answers by voter, the highest claim that it reported; a vote is an answer equal to {@code claim}
 */
public record Ballot(GroupDefinition group, Claim claim, Optional<Basis> basis, Map<String, Claim> answers) {
    public Ballot with(GroupMessage.Acknowledge answer) {
        Map<String, Claim> all = new TreeMap<>(answers);
        all.put(answer.from(), answer.highest());
        return new Ballot(group, claim, basis, Collections.unmodifiableMap(all));
    }

    boolean isGrantedBy(String voter) {
        return claim.equals(answers.get(voter));
    }

    /** A higher claim that a voter reported. */
    public Optional<Claim> higherClaim() {
        return answers.values().stream()
                .filter(other -> other.compareTo(claim) > 0)
                .findFirst();
    }
}
