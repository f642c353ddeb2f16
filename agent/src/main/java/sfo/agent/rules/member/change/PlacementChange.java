package sfo.agent.rules.member.change;

import java.util.List;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/**
 * Changes a group's home or its maintenance list, on the active appliance. Neither affects the voters or the served
 * resources, so the change is one journal event.
 */
public final class PlacementChange {
    private final DecisionContext context;
    private final OperatorRequest.Planned planned;
    private final ChangeReplication replication;

    public PlacementChange(DecisionContext context, OperatorRequest.Planned planned, ChangeReplication replication) {
        this.replication = replication;
        this.context = context;
        this.planned = planned;
    }

    public void make() {
        Requests.Planned.Kind kind = planned.request().kind();
        if (context.journal().abstains()) {
            refuse(
                    context.self() + " may have lost earlier changes and must first hear from all other members",
                    List.of());
        } else if (context.definition().former().isPresent()) {
            refuse("its quorum settings are being changed", List.of());
        } else if (kind == Requests.Planned.Kind.ADOPT) {
            adopt(context.definition(), context.self());
        } else {
            setMaintenance(context.definition(), kind == Requests.Planned.Kind.MAINTENANCE_ON);
        }
    }

    private void adopt(GroupDefinition group, String self) {
        List<Reason> barred = MaintenanceRules.barred(group, self);
        if (!planned.request().appliance().equals(self)) {
            refuse("the active appliance is now " + self, List.of());
        } else if (group.home().equals(self)) {
            unchanged(self + " is already the home of group " + group.name());
        } else if (!barred.isEmpty()) {
            refuse("an appliance in maintenance cannot become the home", barred);
        } else {
            GroupDefinition adopted =
                    group.on(group.terms().of(self, group.members())).above(group.version());
            store(adopted, self, "the home of group " + group.name() + " instead of " + group.home());
        }
    }

    private void setMaintenance(GroupDefinition group, boolean on) {
        String member = planned.request().appliance();
        String state = (on ? "in" : "out of") + " maintenance in group " + group.name();
        if (group.maintenance().contains(member) == on) {
            unchanged(member + " is already " + state);
        } else {
            store(group.withMaintenance(member, on), member, state);
        }
    }

    private void store(GroupDefinition changed, String subject, String state) {
        if (planned.request().dryRun()) {
            context.operation().finish(Answer.done(subject + " would be " + state + ". No changes were made."));
            return;
        }
        String text = subject + " is now " + state;
        GroupDefinition before = context.definition();
        context.define(changed);
        Operator by = planned.by();
        context.warn(text + ", by " + by.user() + (by.reason().isEmpty() ? "" : ": " + by.reason()));
        replication.finish(before, Answer.done(text));
    }

    /** A repeated command repeats the warning about a change that a member still lacks. */
    private void unchanged(String text) {
        if (context.journal().unreplicated().isPresent() && !planned.request().dryRun()) {
            replication.finish(context.definition(), Answer.done(text));
        } else {
            context.operation().finish(Answer.done(text));
        }
    }

    private void refuse(String why, List<Reason> reasons) {
        context.operation()
                .finish(Answer.refused(
                        "cannot change group " + context.group() + ": " + why
                                + ". No changes were made. For details, run: sfo status " + context.group(),
                        reasons));
    }
}
