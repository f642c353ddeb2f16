package sfo.agent.rules.member.failover;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Builds the refusals for a failover that has been assessed but has not started its saga. */
final class FailoverRefusals {
    private FailoverRefusals() {}

    static String text(Assessment assessment, String why) {
        return "cannot fail over " + assessment.group().name() + ": " + why + ". "
                + (assessment.isFenced()
                        ? "Appliance " + assessment.from() + " was powered off. No other changes were made."
                        : "No changes were made.");
    }

    static Answer because(Assessment assessment, String why, Reason... reasons) {
        return Answer.refused(text(assessment, why), List.of(reasons));
    }

    static Answer checksFailed(Assessment assessment, List<Reason> all, List<Reason> refusing) {
        String why = ReasonCode.PEER_ALIVE.isIn(refusing) ? responding(assessment) : "pre-flight checks failed";
        var view = new Views.CheckView(assessment.group().name(), false, all.isEmpty(), all, assessment.dossier());
        return new Answer(ExitCode.REFUSED, text(assessment, why), refusing, Optional.of(view));
    }

    static Answer stillResponding(Assessment assessment) {
        return because(assessment, responding(assessment));
    }

    private static String responding(Assessment assessment) {
        return "appliance " + assessment.from() + " is still responding";
    }

    static Answer planChanged(Assessment assessment, String hash, String expected) {
        return Answer.refused(
                text(assessment, "the plan has changed (its hash is " + hash + ", not " + expected + ")")
                        + " To review the plan, run: sfo plan "
                        + assessment.group().name(),
                List.of());
    }

    static Answer definitionChanged(Assessment assessment) {
        return Answer.refused(
                text(assessment, "the group's definition changed during the checks")
                        + " To review it, run: sfo group show "
                        + assessment.group().name(),
                List.of());
    }

    /** @param againstLease why the group's lease cannot replace the device */
    static Answer fenceFailed(String group, String agent, Input.Fenced result, List<Reason> againstLease) {
        String appliance = result.appliance();
        Reason failed = ReasonCode.FENCE_FAILED.blocks(
                agent + " did not confirm that " + appliance + " is powered off: " + result.detail(),
                "if you have verified that " + appliance + " is powered off, run: sfo failover " + group
                        + " --override \"REASON\"");
        return Answer.refused(
                "cannot fail over " + group + ": failed to fence " + appliance
                        + ". No changes were made on this appliance.",
                Stream.concat(Stream.of(failed), againstLease.stream()).toList());
    }

    /**
     * @param verb the words that follow the number of voters in the message, such as "are available"
     */
    static Answer noMajority(Assessment assessment, int count, String verb, List<String> refusals) {
        return because(
                assessment,
                "no majority of voters" + (refusals.isEmpty() ? "" : "; " + String.join("; ", refusals)),
                tooFewVoters(assessment.group(), count, verb));
    }

    static Reason tooFewVoters(GroupDefinition group, int count, String verb) {
        int voters = group.voters().size();
        return ReasonCode.NO_MAJORITY.blocks(
                count + " of " + voters + " voters " + verb + "; " + GroupRules.needed(voters) + " are required",
                "start the agents on the other voters; or, if you have verified that no other appliance is serving the group, run: sfo failover "
                        + group.name() + " --override \"REASON\"");
    }

    static Answer outbid(Member me, Claim other) {
        return Answer.of(
                ExitCode.BUSY,
                "cannot fail over " + me.group() + ": "
                        + (other.appliance().equals(me.self())
                                ? "the group was returned to this appliance in the meantime: "
                                : "another claim came first: ")
                        + other.tag() + "; for details, run: sfo status " + me.group());
    }
}
