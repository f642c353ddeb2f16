package sfo.agent.rules.saga;

import java.util.List;
import java.util.Objects;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.protocol.plan.Step;

/**
 * The difference between two plans, applied without interrupting service.
 *
 * @param apply steps that are new or changed, in the new plan's order
 * @param revert steps that were removed, last first; reverted after the others are applied
 */
public record Adjustment(List<Step> apply, List<Step> revert) {
    public static Adjustment between(Plan from, Plan to) {
        List<Step> apply = to.steps().stream()
                .filter(step -> from.step(step.id())
                        .map(old -> !isSame(old.resource(), step.resource()))
                        .orElse(!isMirrorOf(step.resource(), from)))
                .toList();
        List<Step> revert = from.steps().reversed().stream()
                .filter(step -> to.step(step.id()).isEmpty() && !isMirrorOf(step.resource(), to))
                .toList();
        return new Adjustment(apply, revert);
    }

    /** The new definitions of the running servers and interfaces that this adjustment may restart. */
    public List<Resource> restarted(Plan from) {
        return apply.stream()
                .filter(step -> from.step(step.id()).isPresent()
                        && (step.phase() == Phase.SERVERS || step.phase() == Phase.NETWORK))
                .map(Step::resource)
                .toList();
    }

    public boolean isNothing() {
        return apply.isEmpty() && revert.isEmpty();
    }

    /**
     * Whether the resources are equivalent, so that the step need not run again. For example, a changed list of
     * connections is ignored, because running the step again would reset current clients.
     */
    private static boolean isSame(Resource old, Resource now) {
        return switch (now) {
            case OpenInterface is
            when old instanceof OpenInterface was ->
                isSameOn(is.appliance(), was.definition(), is.definition())
                        && was.appliance().equals(is.appliance());
            case Resource.ClosedInterface is
            when old instanceof Resource.ClosedInterface was ->
                isSameOn(is.appliance(), was.definition(), is.definition());
            case Resource.FreeAddress is
            when old instanceof Resource.FreeAddress was -> isSameOn(is.appliance(), was.definition(), is.definition());
            case Resource.RaisedInterface is
            when old instanceof Resource.RaisedInterface was ->
                isSameOn(is.appliance(), was.definition(), is.definition());
            // These flags matter only during the promotion.
            case PrimaryVolume is
            when old instanceof PrimaryVolume was ->
                was.equals(is.withGuard(was.guarded()).withLossAccepted(was.lossAccepted()));
            default -> old.equals(now);
        };
    }

    /**
     * Whether the resource is the mirror of a volume that the plan still serves. Such a mirror was started by a
     * handover, and must survive a change and its rollback.
     */
    private static boolean isMirrorOf(Resource resource, Plan to) {
        return resource instanceof MirroredVolume mirror
                && to.steps().stream()
                        .anyMatch(step -> step.resource() instanceof PrimaryVolume primary
                                && primary.volume()
                                        .name()
                                        .equals(mirror.volume().name()));
    }

    /**
     * Compares two interfaces for this appliance only, so that a change of another member's NIC does not interrupt
     * clients.
     */
    private static boolean isSameOn(String appliance, FailoverInterface was, FailoverInterface is) {
        return was.on(is.nics()).equals(is)
                && Objects.equals(was.nics().get(appliance), is.nics().get(appliance));
    }
}
