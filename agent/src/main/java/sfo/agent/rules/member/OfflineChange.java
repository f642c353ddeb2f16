package sfo.agent.rules.member;

import java.util.HashSet;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.protocol.control.Answer;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;

/** Changes a group's definition while no appliance serves it, so that an operator can remove what prevents a start. */
final class OfflineChange {
    /**
     * A standby skips at least this many versions, and takes one that no other standby would. Its definition then does not
     * share a number with one that the failed appliance stored and never sent.
     */
    private static final long GAP = 64;

    private OfflineChange() {}

    /** Possible on the appliance that is waiting to serve, or on a standby that has proved that appliance dead. */
    static boolean isPossible(DecisionContext t) {
        boolean idle = t.standing() == Standing.UNCONFIRMED
                || (t.standsBy()
                        && FailoverFlow.death(t, t.state().claim().appliance()).isPresent());
        // With a majority on this version, no change of the voters can be overwritten.
        Set<String> agreeing = new HashSet<>(Set.of(t.me.self()));
        t.beats.values().stream()
                .filter(beat -> PeerMessageRules.mayVote(t, beat.from())
                        && beat.definitionVersion() == t.state().version())
                .forEach(beat -> agreeing.add(beat.from()));
        return idle
                && t.definition().former().isEmpty()
                && t.state().conflict().isEmpty()
                && GroupRules.suffice(t.definition(), agreeing);
    }

    static void make(DecisionContext t, GroupDefinition changed) {
        long generation = t.state().claim().generation();
        GroupDefinition next = changed.under(generation);
        GroupDefinition numbered = t.named()
                ? next
                : next.above((next.version() / GAP + 2) * GAP + next.members().indexOf(t.me.self()));
        if (!changed.agreed().equals(t.definition().agreed())
                || changed.volumes().size() != t.definition().volumes().size()
                || numbered.generation() > generation) {
            t.finish(MemberRules.wrongAppliance(t, "change"));
            return;
        }
        t.store(n -> new GroupEvent.Defined(n, numbered, t.now.wall()));
        t.resumeAfter = t.now.nanos();
        t.finish(Answer.done("The change is saved. It takes effect when group " + t.me.group() + " is served again."));
    }
}
