package sfo.agent.rules.group;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.access.ExposureRules;
import sfo.agent.rules.access.OpenAccess;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.offsite.CopyAdvice;
import sfo.agent.rules.readiness.ClientRules;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.NfsHandleRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;

/** Turns the members' surveys into the findings of {@code sfo check}, a move, an undo and the dry runs. */
public final class SurveyRules {
    private SurveyRules() {}

    /**
     * @param local what the failover's own assessment found on {@code self}
     * @param asked the members that were surveyed
     */
    public static List<Reason> forCheck(
            GroupViews.Known known, String self, List<Reason> local, List<String> asked, List<SurveyView> surveys) {
        GroupDefinition group = known.state().definition().orElseThrow();
        boolean active = known.standing() == GroupRules.Standing.HOLDS;
        Set<Reason> reasons = new LinkedHashSet<>(local);
        for (SurveyView survey : surveys) {
            boolean own = survey.appliance().equals(self);
            if (own || active) {
                List<Reason> missing = Prerequisites.toFailOver(group, survey, active ? self : "");
                if (own && missing.stream().anyMatch(reason -> reason.weight() == Weight.BLOCKS)) {
                    // Drop the assessment's finding about missing tools. The survey's findings replace it and cover
                    // more plugins.
                    reasons.removeIf(ReasonCode.ADAPTER_LACKS::isOf);
                }
                missing.forEach(
                        reason -> reasons.add(own ? reason : SpareRules.weighed(group, survey.appliance(), reason)));
            }
            boolean takesOver = active != own;
            if (takesOver) {
                ofSuccessor(group, survey, own)
                        .forEach(reason ->
                                reasons.add(own ? reason : SpareRules.weighed(group, survey.appliance(), reason)));
            } else {
                survey.findings().forEach(reason -> reasons.add(notBlocking(reason)));
                // Check only shared NICs, because a spare NIC in use may have moved into the group's namespace.
                List<FailoverInterface> shared = group.interfaces().stream()
                        .filter(slot -> Stream.ofNullable(slot.nics().get(survey.appliance()))
                                .anyMatch(nic -> nic.use() == Nic.Use.SHARED))
                        .toList();
                ofNics(group.withInterfaces(shared), survey).forEach(reason -> reasons.add(notBlocking(reason)));
            }
        }
        // Only the active appliance reports peers that did not answer. A standby can take over without their answers,
        // and one of them may have just failed.
        asked.stream()
                .filter(member -> active || member.equals(self))
                .filter(member -> SurveyView.of(member, surveys).isEmpty())
                .forEach(member -> reasons.add(HostRules.incomplete(member, "its agent did not respond in time")));
        if (active) {
            VoterRules.againstFailover(known, self).ifPresent(reasons::add);
            reasons.addAll(SpareRules.unusable(group, known.replicas()));
            reasons.addAll(SkipRules.reasons(group.name(), known.state().skipped()));
            group.volumes()
                    .forEach(volume ->
                            ReplicaRules.inherentLoss(group.name(), volume).ifPresent(reasons::add));
        }
        reasons.addAll(known.notes());
        reasons.addAll(GroupViews.faults(known, self));
        reasons.addAll(HostRules.mtus(group, surveys));
        reasons.addAll(ExposureRules.of(group));
        reasons.addAll(OpenAccess.of(group));
        reasons.addAll(CopyAdvice.forCheck(group));
        reasons.addAll(NfsHandleRules.warnings(group));
        reasons.addAll(ClientRules.durability(group));
        reasons.addAll(ClientRules.overriddenDurability(group));
        reasons.removeIf(ClientRules::isOnlyForHandover);
        reasons.addAll(MaintenanceRules.warnings(group, known.state().claim().appliance()));
        return List.copyOf(reasons);
    }

    /**
     * The findings on the appliance that is to receive the group in an undo or a move. Those that block prevent it. A
     * handover loses no write and restarts the group's processes, so findings about either do not apply.
     */
    public static List<Reason> forHandover(GroupDefinition group, SurveyView receiver) {
        return Stream.of(Prerequisites.toFailOver(group, receiver, ""), ofSuccessor(group, receiver, false))
                .flatMap(List::stream)
                .filter(reason -> reason.weight() != Weight.LOSSY && !ReasonCode.CODE_REPLACED.isOf(reason))
                .toList();
    }

    /**
     * The further findings for the dry run of a failover. The failover itself does not wait for their probes, so they
     * only warn.
     */
    public static List<Reason> forFailover(GroupDefinition group, SurveyView own, List<Reason> assessed) {
        return ofSuccessor(group, own, true).stream()
                .filter(reason ->
                        assessed.stream().noneMatch(known -> known.text().equals(reason.text())))
                .map(reason -> reason.withWeight(Weight.WARNS))
                .toList();
    }

    /** @param own whether the operator is on the surveyed appliance */
    private static List<Reason> ofSuccessor(GroupDefinition group, SurveyView survey, boolean own) {
        List<Reason> taken = ReadinessRules.addressesTaken(group, survey.nics()).stream()
                .map(reason -> own ? reason : reason.withRemedy("on " + survey.appliance() + ", " + reason.mend()))
                .toList();
        return Stream.of(ofNics(group, survey), survey.findings(), taken)
                .flatMap(List::stream)
                .toList();
    }

    private static List<Reason> ofNics(GroupDefinition group, SurveyView survey) {
        List<String> devices = survey.nics().stream().map(NicView::device).toList();
        return Stream.of(
                        HostRules.withReplacements(
                                ReadinessRules.missingNics(group, survey.appliance(), devices),
                                group,
                                survey.appliance(),
                                survey.nics()),
                        HostRules.nics(group, survey.appliance(), survey.nics()))
                .flatMap(List::stream)
                .toList();
    }

    private static Reason notBlocking(Reason reason) {
        return reason.weight() == Weight.BLOCKS ? reason.withWeight(Weight.WARNS) : reason;
    }
}
