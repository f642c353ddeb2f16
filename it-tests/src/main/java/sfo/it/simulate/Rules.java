package sfo.it.simulate;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BadBackup;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.saga.SagaDecision;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRules;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Plan;

/** The product's rules, as the simulator calls them. A {@link Mutation} overrides one of them. */
class Rules {
    Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
        return MemberRules.on(me, state, memory, now, input);
    }

    ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
        return ReplicationMachine.on(self, group, memory, input);
    }

    SagaDecision saga(SagaState state, SagaInput input, boolean mayOpen, boolean released, Instant now) {
        return SagaRules.on(state, input, mayOpen, released, now);
    }

    List<Reason> readiness(ReadinessRules.Input in) {
        return ReadinessRules.assess(in);
    }

    DossierView judge(String appliance, List<EvidenceView> told, List<Probe> probes, List<Probe> witnesses) {
        return LivenessRules.judge(appliance, told, probes, witnesses);
    }

    /** The definition to include in this appliance's config backup. */
    Optional<GroupDefinition> held(GroupState state, Member me) {
        return GroupRules.held(state, me.self());
    }

    Inventory content(BackupHeader header, String payload, Optional<String> sealFault) throws BadBackup {
        return BackupRules.content(header, payload, sealFault);
    }

    BackupRules.Choice choose(
            String appliance, String group, Collection<BackupRules.Kept> kept, Instant now, Duration oldAfter) {
        return BackupRules.choose(appliance, group, kept, now, oldAfter);
    }

    /** Whether an interface may open under a permit that ends at {@code until}. */
    boolean mayOpen(OptionalLong until, long nanos) {
        return until.isEmpty() || nanos - until.getAsLong() < 0;
    }

    /** Whether a host refuses to promote a replica that is resyncing or that has recorded a higher claim. */
    boolean volumesGuarded() {
        return true;
    }

    /** Whether an appliance that is cut off pauses. That would hide some defects, which are therefore tried without it. */
    boolean pauses() {
        return true;
    }

    /** Whether a decision's events are stored before its effects run. */
    boolean storesFirst() {
        return true;
    }

    List<Reason> againstDrill(GroupViews.Known known, String self) {
        return DrillRules.against(known, self);
    }

    boolean isDrillDue(DrillSchedule schedule, Optional<Drill> last, Instant now) {
        return DrillRules.isDue(schedule, last, now);
    }

    Plan drillPlan(GroupDefinition group, String name, String self, Claim claim) {
        return DrillRules.plan(group, name, self, claim, volume -> "/srv/" + name + "/" + volume);
    }

    /** The plan that a saga is opened with. */
    Plan plan(Plan planned) {
        return planned;
    }
}
