package sfo.agent.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sfo.agent.rules.saga.Planner;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.api.StartChecks;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;
import sfo.protocol.plan.Resource;

/** Asks the host, before a planned operation stops anything, whether the group's resources would start again. */
public final class StartPreflight {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private StartPreflight() {}

    /** Returns the problems that would prevent this standby from starting the group. Blocks. */
    public static List<Reason> ofReceiver(Host host, GroupDefinition group, String self, Call call)
            throws HostException {
        // Leave out missing tools, because the survey already reports them.
        return host.startChecks().onHost(resources(host, group, self), call).stream()
                .filter(ReasonCode.START_BLOCKED::isOf)
                .toList();
    }

    /**
     * Finds the problems that would prevent the active appliance from releasing the group, or any appliance from
     * starting it afterwards.
     *
     * @param failing whether the group already has a fault. The start checks are then skipped, because a handover risks
     *     nothing and the volumes may hang
     */
    public static CompletionStage<List<Reason>> ofGiver(
            StepRunner runner, GroupDefinition group, String self, boolean failing) {
        Host host = runner.host();
        return bounded(runner, self, call -> {
            List<Reason> obstacles =
                    failing || host.isShuttingDown(call) ? List.of() : afterStop(host, group, self, call);
            return Stream.concat(host.busyMounts(group).stream(), obstacles.stream())
                    .toList();
        });
    }

    /** Checks that the active appliance could reopen its backings, as a replica or for a rollback. */
    private static List<Reason> afterStop(Host host, GroupDefinition group, String self, Call call)
            throws HostException {
        List<Reason> found = new ArrayList<>(host.startChecks().afterStop(resources(host, group, self), call));
        for (Volume volume : group.volumes()) {
            if (volume.kind() instanceof VolumeKind.BuiltIn) {
                host.mirror().findings(group.name(), volume, call).stream()
                        .filter(ReasonCode.BACKING_UNUSABLE::isOf)
                        .forEach(found::add);
            }
        }
        return found;
    }

    /** Finds the problems that would prevent these running resources from restarting, in a change or its rollback. */
    public static CompletionStage<List<Reason>> ofChange(StepRunner runner, List<Resource> changed, String self) {
        StartChecks checks = runner.host().startChecks();
        // Do not report broken shares or LUNs as obstacles, because a change is the only way to remove them.
        return changed.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : bounded(
                        runner,
                        self,
                        call -> Stream.concat(
                                        checks.onHost(changed, call).stream(), checks.afterStop(changed, call).stream())
                                .filter(reason -> !ReasonCode.WOULD_GO_OFFLINE.isOf(reason))
                                .distinct()
                                .toList());
    }

    private interface Check {
        List<Reason> run(Call call) throws HostException;
    }

    private static CompletionStage<List<Reason>> bounded(StepRunner runner, String self, Check check) {
        return runner.waiting(() -> check.run(Call.within(LIMIT)))
                .toCompletableFuture()
                .completeOnTimeout(failed(self, "timed out"), 2 * LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> failed(self, FailoverSaga.cause(e)));
    }

    private static List<Reason> failed(String self, String why) {
        return List.of(ReasonCode.LOOK_FAILED.blocks(
                "the pre-flight checks on " + self + " could not run: " + why, "run the command again"));
    }

    private static List<Resource> resources(Host host, GroupDefinition group, String self) {
        return Planner.resources(
                group, self, volume -> host.mountPoint(group.name(), volume).toString());
    }
}
