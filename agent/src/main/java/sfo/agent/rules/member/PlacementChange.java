package sfo.agent.rules.member;

import java.util.List;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/**
 * Changes a group's home or its maintenance list, on the active appliance. Neither affects the voters or the served
 * resources, so the change is one journal event and needs no other member.
 */
final class PlacementChange {
    private PlacementChange() {}

    static void make(DecisionContext t, OperatorRequest.Planned p) {
        if (t.state().abstains()) {
            refuse(
                    t,
                    t.me.self() + " may have lost earlier changes and must first hear from all other members",
                    List.of());
        } else if (t.definition().former().isPresent()) {
            refuse(t, "its quorum settings are being changed", List.of());
        } else if (p.request().kind() == Kind.ADOPT) {
            adopt(t, p);
        } else {
            maintenance(t, p, p.request().kind() == Kind.MAINTENANCE_ON);
        }
    }

    private static void adopt(DecisionContext t, OperatorRequest.Planned p) {
        GroupDefinition group = t.definition();
        String self = t.me.self();
        List<Reason> barred = MaintenanceRules.barred(group, self);
        if (!p.request().appliance().equals(self)) {
            refuse(t, "the active appliance is now " + self, List.of());
        } else if (group.home().equals(self)) {
            t.finish(Answer.done(self + " is already the home of group " + group.name()));
        } else if (!barred.isEmpty()) {
            refuse(t, "an appliance in maintenance cannot become the home", barred);
        } else {
            GroupDefinition adopted =
                    group.on(group.terms().of(self, group.members())).above(group.version());
            store(t, p, adopted, self, "the home of group " + group.name() + " instead of " + group.home());
        }
    }

    private static void maintenance(DecisionContext t, OperatorRequest.Planned p, boolean on) {
        GroupDefinition group = t.definition();
        String member = p.request().appliance();
        String state = (on ? "in" : "out of") + " maintenance in group " + group.name();
        if (group.maintenance().contains(member) == on) {
            t.finish(Answer.done(member + " is already " + state));
        } else {
            store(t, p, group.withMaintenance(member, on), member, state);
        }
    }

    private static void store(
            DecisionContext t, OperatorRequest.Planned p, GroupDefinition changed, String subject, String state) {
        if (p.request().dryRun()) {
            t.finish(Answer.done(subject + " would be " + state + ". No changes were made."));
            return;
        }
        String done = subject + " is now " + state;
        t.define(changed);
        // Sent ahead of the answer, so that the member on which the command was typed shows the change at once.
        t.others().forEach(other -> DefinitionChange.tell(t, other));
        t.act(new MemberEffect.Warn(
                done + ", by " + p.by().user() + (p.by().reason().isEmpty() ? "" : ": " + p.by().reason())));
        t.finish(Answer.done(done));
    }

    private static void refuse(DecisionContext t, String why, List<Reason> reasons) {
        t.finish(Answer.refused(
                "cannot change group " + t.me.group() + ": " + why
                        + ". No changes were made. For details, run: sfo status " + t.me.group(),
                reasons));
    }
}
