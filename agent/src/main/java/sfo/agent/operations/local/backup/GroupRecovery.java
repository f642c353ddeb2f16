package sfo.agent.operations.local.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.Planner;
import sfo.agent.runtime.AgentContext;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.StaleClaim;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Rebuilds a group from a config backup and this appliance's intact data disks, when no peer is left. */
record GroupRecovery(AgentContext agent, GroupsPart part, GroupAccess access) {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    CompletionStage<Answer> recover(GroupDefinition group, boolean dryRun, Operator by, Consumer<Progress> progress) {
        return access.survey(List.of(access.self()))
                .thenCompose(surveys -> part.runner().blocking(() -> {
                    List<String> flaws = new ArrayList<>(peersThatKnow(group));
                    surveys.forEach(survey -> flaws.addAll(DefinitionRules.flaws(group, survey)));
                    if (!flaws.isEmpty()) {
                        throw new HostException(String.join("; ", flaws));
                    }
                    for (Volume volume : group.volumes()) {
                        part.host().mirror().checkRecoverable(group.name(), volume, Call.within(LIMIT));
                    }
                    long generation = group.generation();
                    for (Volume volume : dryRun ? List.<Volume>of() : group.volumes()) {
                        generation = Math.max(generation, recover(group, volume));
                    }
                    return generation;
                }))
                .handle((generation, e) -> {
                    if (e != null) {
                        return completedFuture(Answer.refused(
                                "Group " + group.name() + " cannot be restored: " + Failures.why(e)
                                        + "\nIf its data disks are lost, restore it from the copy of a sync job: sfo restore "
                                        + group.name() + " --from DESTINATION",
                                List.of()));
                    }
                    return dryRun
                            ? completedFuture(Answer.done("Dry run: no changes were made."))
                            : access.wish(group.name(), new OperatorRequest.Restore(group, generation, by), progress);
                })
                .thenCompose(answer -> answer);
    }

    private List<String> peersThatKnow(GroupDefinition group) {
        return agent.settings().servers().stream()
                .filter(peer -> agent.helloClient()
                        .ask(peer)
                        .handle((hello, silent) -> silent == null
                                && hello.groups().stream()
                                        .anyMatch(known -> known.group().equals(group.name())
                                                && !known.claim().isNone()))
                        .join())
                .map(peer -> peer.appliance() + " still has the group's definition; on that appliance, run: sfo status "
                        + group.name())
                .toList();
    }

    /**
     * Recovers the volume, and returns the highest claim generation under which it was served. That generation can be
     * newer than the backup.
     */
    private long recover(GroupDefinition group, Volume volume) throws HostException {
        Call call = Call.within(LIMIT);
        Mirror mirror = part.host().mirror();
        mirror.recover(group.name(), volume, call);
        // Reuse the recorded claim: it is the lowest that the volume accepts, and stays the same if the command is
        // repeated.
        Claim recorded = mirror.state(group.name(), volume, call).claim();
        Claim claim = recorded.isNone() ? new Claim(1, access.self(), "recovery") : recorded;
        Resource.PrimaryVolume primary = new Resource.PrimaryVolume(group.name(), volume, access.self(), claim);
        Facts before = mirror.primary().inspect(primary, call);
        try {
            mirror.primary().apply(primary, call);
            Resource mount = Planner.fileSystem(
                    group.name(),
                    volume,
                    access.mountPoint(group.name(), volume.name()).toString(),
                    Claim.NONE);
            tryMount(
                    part.host().adapters().stream()
                            .filter(adapter -> adapter.kind().isInstance(mount))
                            .findFirst()
                            .orElseThrow(),
                    mount,
                    call);
            throw new HostException(
                    "the disk of volume " + volume.name() + " has no claim, so no agent has ever served the volume");
        } catch (StaleClaim found) {
            return Math.max(claim.generation(), found.generation());
        } finally {
            mirror.primary().revert(primary, before, call);
        }
    }

    /**
     * Mounts and unmounts the volume to discover its claim. If the volume records a higher claim than the mount uses,
     * the mount throws an exception that reports the higher claim.
     */
    private static <R extends Resource> void tryMount(Adapter<R> adapter, Resource mount, Call call)
            throws HostException {
        R resource = adapter.kind().cast(mount);
        Facts before = adapter.inspect(resource, call);
        try {
            adapter.apply(resource, call);
        } finally {
            adapter.revert(resource, before, call);
        }
    }
}
