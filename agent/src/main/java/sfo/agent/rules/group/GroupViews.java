package sfo.agent.rules.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.agent.rules.health.HealthViews;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.ReleaseRules;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Views;
import sfo.protocol.control.Views.GroupState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Builds the status view of a group. */
public final class GroupViews {
    private GroupViews() {}

    /**
     * A member's current knowledge of its group.
     *
     * @param heard the members whose heartbeats are arriving
     * @param broken the problems with the served resources
     * @param waiting what this member is waiting for; empty if nothing
     * @param replicas the mirror states in the last heartbeat of each responding member
     * @param notes why automatic failover would not run, why a failover would have to wait, and overruled changes
     * @param health the last health report of this appliance and of each responding member
     * @param abstaining the voters that respond, but currently confirm no claim
     */
    public record Known(
            sfo.agent.rules.group.GroupState state,
            GroupRules.Standing standing,
            List<MirrorState> mirrors,
            List<String> heard,
            List<String> broken,
            Optional<SagaState> saga,
            String waiting,
            Map<String, List<MirrorState>> replicas,
            List<Reason> notes,
            Map<String, Health> health,
            List<String> abstaining) {
        /** Whether the active appliance reports a fault that a handover may cure. */
        public boolean isFailing() {
            return Optional.ofNullable(health.get(state.claim().appliance()))
                    .filter(report -> ReleaseRules.isFailing(report.faults()))
                    .isPresent();
        }
    }

    public static Views.GroupView view(Known k, String self) {
        return view(k, self, List.of(), List.of());
    }

    /**
     * @param host the appliance's own problems
     * @param beside further findings that do not degrade the group
     */
    public static Views.GroupView view(Known k, String self, List<Reason> host, List<Reason> beside) {
        GroupDefinition definition = k.state().definition().orElseThrow();
        boolean holds = k.standing() == GroupRules.Standing.HOLDS;
        List<Reason> reasons = new ArrayList<>(host);
        reasons.addAll(k.notes());
        reasons.addAll(faults(k, self));
        if (holds) {
            reasons.addAll(UndoRules.holderReadiness(definition, self, k.mirrors(), k.heard(), k.broken()));
            reasons.addAll(SpareRules.unusable(definition, k.replicas()));
            reasons.addAll(ReplicaRules.diverged(definition, self, k.replicas()));
        } else {
            reasons.addAll(ReplicaRules.unusable(definition.volumes(), Map.of(self, k.mirrors())));
        }
        VoterRules.againstFailover(k, self).ifPresent(reasons::add);
        k.state()
                .overridden()
                .ifPresent(why -> reasons.add(ReasonCode.OVERRIDDEN.warns(
                        "an operator overrode safety checks on " + self + ": " + why,
                        "after dealing with any consequences, run: sfo resolve " + definition.name())));
        Optional<Views.SagaView> operation = k.state().openOperation().isPresent()
                ? k.saga().filter(s -> s.opened().isPresent()).map(SagaViews::view)
                : Optional.empty();

        // An NFS grace period does not degrade the group, because it is a normal part of a start. Nor does a full
        // quota.
        GroupState state = state(
                k,
                definition,
                self,
                reasons.stream()
                        .filter(reason ->
                                !ReasonCode.NFS_GRACE.isOf(reason) && !ReasonCode.QUOTA_NEARLY_FULL.isOf(reason))
                        .toList());
        return new Views.GroupView(
                definition,
                state,
                k.state().claim(),
                // Do not report the group as served during a handover, which is releasing it.
                holds && k.state().openOperation().isEmpty(),
                lost(k)
                        ? "for an operator: the journal was repaired and has no record of operation "
                                + k.state().openOperation().orElseThrow()
                                + "; reboot this appliance to clear anything the operation left behind, then run: sfo resolve "
                                + definition.name()
                        : stuck(k).map(end -> "for an operator: an operation could not be rolled back ("
                                        + String.join("; ", end.openItems())
                                        + "); remove what it left behind, or reboot this appliance, then run: sfo resolve "
                                        + definition.name())
                                .orElse(k.waiting()),
                ResyncRules.withPrimaryProgress(k.mirrors(), k.replicas()),
                List.of(),
                Stream.of(
                                reasons,
                                MaintenanceRules.warnings(
                                        definition, k.state().claim().appliance()),
                                splitBrainCopies(k, self),
                                beside)
                        .flatMap(List::stream)
                        .toList(),
                operation,
                Optional.empty(),
                Optional.ofNullable(k.health().get(k.state().claim().appliance())),
                state == GroupState.FAILED_OVER && k.state().wasMoved());
    }

    /** The faults that the members' health probes have found. */
    public static List<Reason> faults(Known k, String self) {
        String owner = k.state().claim().appliance();
        return new TreeMap<>(k.health())
                .entrySet().stream()
                        .flatMap(member -> (member.getKey().equals(owner)
                                        ? HealthViews.ofOwner(owner, member.getValue(), owner.equals(self))
                                        : HealthViews.ofStandby(member.getKey(), member.getValue()))
                                .stream())
                        .toList();
    }

    private static List<Reason> splitBrainCopies(Known k, String self) {
        Map<String, List<MirrorState>> all = new TreeMap<>(k.replicas());
        all.put(self, k.mirrors());
        return HealthViews.splitBrainCopies(all);
    }

    /** Whether the open operation's saga is missing from the journal. */
    private static boolean lost(Known k) {
        return k.state().openOperation().isPresent()
                && k.saga().filter(s -> s.opened().isEmpty()).isPresent();
    }

    /** The end of an open operation that could be neither completed nor rolled back. */
    private static Optional<SagaEvent.Ended> stuck(Known k) {
        return k.state()
                .openOperation()
                .flatMap(any -> k.saga())
                .flatMap(SagaState::ended)
                .filter(end -> end.outcome() == SagaEvent.Outcome.NEEDS_ATTENTION);
    }

    private static GroupState state(Known k, GroupDefinition definition, String self, List<Reason> reasons) {
        boolean open = k.state().openOperation().isPresent();
        Optional<SagaState> saga = k.saga().filter(s -> open && s.opened().isPresent());

        if (k.state().conflict().isPresent()
                || lost(k)
                || stuck(k).isPresent()
                || (open && !k.waiting().isEmpty())) {
            return GroupState.NEEDS_ATTENTION;
        }
        if (!definition.members().contains(self)) {
            return GroupState.WITNESS;
        }
        if (open) {
            return operation(k.state(), saga);
        }
        if (k.standing() != GroupRules.Standing.HOLDS) {
            return GroupState.STANDING_BY;
        }
        if (!k.state().claim().appliance().equals(definition.home())
                && reasons.stream()
                        .noneMatch(ReasonCode.anyOf(
                                ReasonCode.RESOURCE_OFFLINE,
                                ReasonCode.NOT_SERVED,
                                ReasonCode.LUN_REPLACED,
                                ReasonCode.SHARE_REPLACED))) {
            return GroupState.FAILED_OVER;
        }
        return reasons.isEmpty() ? GroupState.NORMAL : GroupState.DEGRADED;
    }

    /** The state during an operation. After a restart, the saga may not have been replayed yet. */
    private static GroupState operation(sfo.agent.rules.group.GroupState state, Optional<SagaState> saga) {
        boolean back = saga.filter(SagaState::back).isPresent();
        if (!back && !state.servingSaga().equals(state.openOperation())) {
            return GroupState.FAILING_OVER;
        }
        return back && saga.get().undo().isEmpty() ? GroupState.ROLLING_BACK : GroupState.UNDOING;
    }
}
