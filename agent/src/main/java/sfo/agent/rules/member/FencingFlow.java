package sfo.agent.rules.member;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.Operation.Stage;
import sfo.agent.rules.readiness.FenceRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;

/**
 * Powers off the failed appliance. This happens after all other checks have passed, and before any waiting or claiming.
 * The checks then run again: if the appliance still responds, the device powered off a different machine.
 */
final class FencingFlow {
    private FencingFlow() {}

    static Optional<String> device(DecisionContext t, String appliance) {
        return Optional.ofNullable(t.me.fences().get(appliance));
    }

    /** Whether a failover from that appliance has yet to switch it off. */
    static boolean isDue(DecisionContext t, String from) {
        return device(t, from).isPresent() && !(stage(t) instanceof Stage.Fenced);
    }

    /** It passes no frames, whatever its lease. */
    static boolean isOff(DecisionContext t) {
        return stage(t) instanceof Stage.Fenced fenced && fenced.off();
    }

    private static Stage stage(DecisionContext t) {
        return t.operation.orElseThrow().stage();
    }

    static Answer none(String appliance) {
        return Answer.refused(
                "cannot fence " + appliance + ". No changes were made.",
                List.of(new Reason(
                        "NO-FENCE",
                        Weight.BLOCKS,
                        "this appliance's settings have no fence device for " + appliance,
                        "add fence { agent = … } to its entry in peers, or power it off manually")));
    }

    /** Those of the reasons that stand in the way now. */
    static List<Reason> against(DecisionContext t, OperatorRequest.Failover f, String from, List<Reason> reasons) {
        if (isDue(t, from)) {
            return FenceRules.against(reasons, f.request().fence(), t.me.group());
        }
        return isOff(t) ? FenceRules.afterwards(reasons, device(t, from).orElseThrow()) : reasons;
    }

    /** Nobody is switched off for a claim that would find no majority. */
    static void begin(DecisionContext t, OperatorRequest.Failover f, Assessment a) {
        Set<String> reached = new HashSet<>(t.state().abstains() ? Set.of() : Set.of(t.me.self()));
        t.others(a.group()).stream()
                .filter(other -> !other.equals(a.from()) && PeerMessageRules.mayVote(t, other))
                .forEach(reached::add);
        if (f.request().override().isEmpty() && !GroupRules.suffice(a.group(), reached)) {
            t.finish(FailoverFlow.noMajority(
                    t, a, reached.size() + " of " + a.group().voters().size() + " voters are available"));
            return;
        }
        String agent = device(t, a.from()).orElseThrow();
        t.operation = t.operation.map(o -> o.anew(t.now, o.stage()));
        t.show("fence", "Power off " + a.from() + " with " + agent, "running", 0, "");
        t.act(new MemberEffect.Warn(
                "failover of group " + t.me.group() + ": powering off " + a.from() + " with " + agent));
        t.act(new MemberEffect.Fence(t.operation.orElseThrow().wish(), a.from()));
    }

    static void fenced(DecisionContext t, Input.Fenced in) {
        Optional<Operation> asked = t.operation.filter(o -> o.wish().equals(in.wish()));
        if (asked.isEmpty() || !(asked.get().what() instanceof OperatorRequest.Failover f)) {
            return;
        }
        String agent = device(t, in.appliance()).orElseThrow();
        String found = in.appliance() + (in.off() ? " is powered off" : " is not confirmed to be powered off");
        t.act(new MemberEffect.Warn(
                "failover of group " + t.me.group() + ": " + found + "; " + agent + " reported: " + in.detail()));
        t.show(
                "fence",
                found,
                in.off() ? "done" : "failed",
                t.millisSince(asked.get().asks()),
                in.detail());
        if (!in.off() && f.request().override().isEmpty()) {
            t.finish(Answer.refused(
                    "cannot fail over " + t.me.group() + ": failed to fence " + in.appliance()
                            + ". No changes were made on this appliance.",
                    List.of(new Reason(
                            "FENCE-FAILED",
                            Weight.BLOCKS,
                            agent + " did not confirm that " + in.appliance() + " is powered off: " + in.detail(),
                            "if you have verified that " + in.appliance() + " is powered off, run: sfo failover "
                                    + t.me.group() + " --override \"REASON\""))));
            return;
        }
        t.operation = Optional.of(asked.get().anew(t.now, new Stage.Fenced(in.off())));
        FailoverFlow.prove(t, f, in.appliance(), List.of(FenceRules.evidence(agent, in.off(), in.detail())));
    }

    static boolean foundOff(Assessment a) {
        return a.dossier().stream()
                .flatMap(dossier -> dossier.evidence().stream())
                .anyMatch(evidence -> evidence.finding().equals("OFF"));
    }

    /** What a refusal begins with: true also of the appliance that was switched off. */
    static String untouched(Assessment a) {
        return foundOff(a)
                ? "Appliance " + a.from() + " was powered off. No other changes were made."
                : "No changes were made.";
    }
}
