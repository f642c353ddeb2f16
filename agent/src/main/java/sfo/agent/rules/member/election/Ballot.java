package sfo.agent.rules.member.election;

import java.util.Collections;
import java.util.List;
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
 * @param basis the candidate's evidence that its replica is up to date; empty if it does not rely on that
 * @param answers each voter's last answer to this claim
 */
public record Ballot(
        GroupDefinition group, Claim claim, Optional<Basis> basis, Map<String, GroupMessage.Acknowledge> answers) {
    /** An answer to an earlier proposal is ignored. */
    public Ballot with(GroupMessage.Acknowledge answer) {
        if (!answer.proposed().equals(claim)) {
            return this;
        }
        Map<String, GroupMessage.Acknowledge> all = new TreeMap<>(answers);
        all.put(answer.from(), answer);
        return new Ballot(group, claim, basis, Collections.unmodifiableMap(all));
    }

    boolean isGrantedBy(String voter) {
        GroupMessage.Acknowledge answer = answers.get(voter);
        return answer != null && answer.grants(claim);
    }

    /** A higher claim that a voter reported. */
    public Optional<Claim> higherClaim() {
        return answers.values().stream()
                .map(GroupMessage.Acknowledge::highest)
                .filter(other -> other.compareTo(claim) > 0)
                .findFirst();
    }

    /** One sentence for each voter that said why it refused. */
    public List<String> refusals() {
        return answers.values().stream()
                .filter(answer -> !answer.refusal().isEmpty())
                .map(answer -> answer.from() + " refused because " + answer.refusal())
                .toList();
    }
}
