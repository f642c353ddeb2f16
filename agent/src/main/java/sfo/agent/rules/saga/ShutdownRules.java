package sfo.agent.rules.saga;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import sfo.agent.rules.saga.SagaState.Mark;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Decides what is stopped when the operating system shuts down. The appliance keeps its claims and its volumes' roles. */
public final class ShutdownRules {
    private ShutdownRules() {}

    /** One step to revert, and the state to revert it to. */
    public record Stop(Step step, Facts to) {}

    /** The failover addresses first, then the services and servers, then the file systems. */
    public static List<Stop> stops(SagaState state) {
        List<Step> steps = new ArrayList<>(present(state));
        Collections.reverse(steps);
        return steps.stream()
                .filter(step ->
                        step.phase() != Phase.NETWORK && !step.resource().isProof())
                .filter(step -> step.phase() != Phase.STORAGE || isFileSystem(step))
                .sorted(Comparator.comparing(step -> step.phase() != Phase.OPEN))
                .map(step -> new Stop(
                        step,
                        isFileSystem(step)
                                ? state.before(step).with("served", "yes").withForcedUnmount()
                                : Facts.NOTHING))
                .toList();
    }

    /** The volumes whose mirrors are told of the shutdown, after the {@link #stops}. */
    public static List<Resource.PrimaryVolume> primaries(SagaState state) {
        return present(state).stream()
                .map(Step::resource)
                .filter(Resource.PrimaryVolume.class::isInstance)
                .map(Resource.PrimaryVolume.class::cast)
                .toList();
    }

    /** The steps whose resources may exist on the host. */
    public static List<Step> present(SagaState state) {
        if (state.opened().isEmpty()) {
            return List.of();
        }
        return state.plan().steps().stream()
                .filter(step -> state.mark(step) != Mark.WAITING && state.mark(step) != Mark.UNDONE)
                .toList();
    }

    static boolean isFileSystem(Step step) {
        return step.resource() instanceof Resource.MountedVolume || step.resource() instanceof Resource.ImportedPool;
    }
}
