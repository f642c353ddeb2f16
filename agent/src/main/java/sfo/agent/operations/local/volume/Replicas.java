package sfo.agent.operations.local.volume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.group.Groups;
import sfo.agent.group.GroupsPart;
import sfo.agent.group.ReplicaRequests;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.runtime.KeepAlive;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;
import sfo.protocol.peer.MirrorMessage.ReplicaCreated;

/** Checks, creates and discards the backings of volumes, on this appliance and on peers. */
public record Replicas(GroupsPart part, GroupAccess access) {
    private static final Duration PEER = Duration.ofSeconds(10);

    /**
     * Runs {@code next} if every member's backing may be used. No disk is wiped before all have been checked.
     *
     * @param dryRun whether to run {@code next} without wiping
     */
    CompletionStage<Answer> ifUsable(
            String group,
            List<String> members,
            List<Volume> volumes,
            boolean wipe,
            boolean dryRun,
            Supplier<CompletionStage<Answer>> next) {
        return access.survey(members).thenCompose(surveys -> {
            List<Reason> upgrades = Prerequisites.tooOld(surveys);
            if (!upgrades.isEmpty()) {
                return completedFuture(refused(upgrades));
            }
            return prepare(group, members, volumes, wipe ? Action.CHECK_FOR_WIPE : Action.CHECK)
                    .thenCompose(faults -> {
                        if (!faults.isEmpty()) {
                            return completedFuture(refused(faults.stream()
                                    .map(fault -> ReasonCode.BACKING_UNUSABLE.blocks(
                                            fault, "fix the cause, or choose another disk with --backing"))
                                    .toList()));
                        }
                        return prepare(group, wipe && !dryRun ? members : List.of(), volumes, Action.WIPE)
                                .thenCompose(failed -> failed.isEmpty()
                                        ? next.get()
                                        : completedFuture(Answer.of(
                                                ExitCode.NEEDS_ATTENTION,
                                                "Failed to wipe some disks: " + String.join("; ", failed))));
                    });
        });
    }

    /**
     * Like {@link #ifUsable}, for new replicas of existing volumes. A new DRBD disk must also match the resync's source
     * disk.
     */
    public CompletionStage<Answer> ifUsableIn(
            GroupDefinition group,
            List<String> members,
            List<Volume> volumes,
            boolean wipe,
            Supplier<CompletionStage<Answer>> next) {
        Optional<String> source =
                members.contains(access.self()) ? group.standbyOf(access.self()) : Optional.of(access.self());
        List<String> compared = Stream.concat(members.stream(), source.stream()).toList();
        CompletionStage<Optional<Reason>> mismatch = completedFuture(Optional.empty());
        for (Volume volume : volumes) {
            if (volume.managedDrbd().isPresent() && compared.size() > 1) {
                Volume disks = volume.withManagedDrbd(Optional.empty())
                        .on(volume.managedDrbd().get().devices());
                mismatch = mismatch.thenCombine(
                        surveyDrbd(group.name(), compared, disks),
                        (first, replies) -> first.or(
                                () -> ManagedDrbdRules.mixedSectors(volume.name(), DrbdPlanning.byMember(replies))));
            }
        }
        return mismatch.thenCompose(reason -> reason.isPresent()
                ? completedFuture(refused(List.of(reason.get())))
                : ifUsable(group.name(), members, volumes, wipe, false, next));
    }

    /** Whether the member's backing might hold data. Also true if the check fails for any other reason. */
    CompletionStage<Boolean> wouldErase(String group, String member, Volume volume) {
        return prepare(group, List.of(member), List.of(volume), Action.CHECK).thenApply(faults -> !faults.isEmpty());
    }

    private static Answer refused(List<Reason> reasons) {
        return Answer.refused("The backing storage cannot be used. No changes were made.", reasons);
    }

    /** Creates the backings on the members. If any members refuse, the stage fails with all of their reasons. */
    public CompletionStage<Void> create(String group, List<String> members, List<Volume> volumes) {
        return part.runner()
                .blocking(() -> {
                    Map<String, ManagedDrbd.Secret> secrets = new HashMap<>();
                    for (Volume volume : volumes) {
                        if (volume.managedDrbd().isPresent()) {
                            secrets.put(
                                    volume.name(),
                                    part.host().mirror().drbdProvider().secret(group, volume));
                        }
                    }
                    return secrets;
                })
                .thenCompose(secrets -> askAll(
                        group,
                        members,
                        volumes,
                        (volume, claim) -> new MirrorMessage.CreateReplica(
                                access.self(), group, volume, Optional.ofNullable(secrets.get(volume.name())), claim)))
                .thenAccept(faults -> {
                    if (!faults.isEmpty()) {
                        throw new IllegalStateException(String.join("; ", faults));
                    }
                });
    }

    /** Asks the members to perform the action on their backings, and returns their errors. */
    CompletionStage<List<String>> prepare(String group, List<String> members, List<Volume> volumes, Action action) {
        return askAll(
                group,
                members,
                volumes,
                (volume, claim) -> new MirrorMessage.PrepareReplica(access.self(), group, volume, action, claim));
    }

    /** Sends each request under the claim that this appliance has stored. */
    private CompletionStage<List<String>> askAll(
            String group,
            List<String> members,
            List<Volume> volumes,
            BiFunction<Volume, Optional<Claim>, MirrorMessage> request) {
        return access.snapshot(group)
                .thenCompose(known -> askAll(
                        members,
                        volumes,
                        volume ->
                                request.apply(volume, Optional.of(known.state().claim()))));
    }

    private CompletionStage<List<String>> askAll(
            List<String> members, List<Volume> volumes, Function<Volume, MirrorMessage> request) {
        return Stages.present(members.stream()
                .flatMap(member -> volumes.stream()
                        .map(volume -> ask(member, volume, request.apply(volume))
                                .thenApply(reply -> reply.refused().map(why -> member + ": " + why)))));
    }

    /** Each member's reply to a DRBD survey of the volume's backing. */
    CompletionStage<List<ReplicaCreated>> surveyDrbd(String group, List<String> members, Volume volume) {
        MirrorMessage request = new MirrorMessage.PrepareReplica(access.self(), group, volume, Action.SURVEY_DRBD);
        return Stages.all(
                members.stream().map(member -> ask(member, volume, request)).toList());
    }

    private CompletableFuture<ReplicaCreated> ask(String member, Volume volume, MirrorMessage request) {
        Function<String, ReplicaCreated> refusal =
                why -> new ReplicaCreated(member, request.group(), volume.name(), Optional.of(why));
        if (member.equals(access.self())) {
            return part.runner()
                    .blocking(() -> new ReplicaCreated(
                            member,
                            request.group(),
                            volume.name(),
                            Optional.empty(),
                            ReplicaRequests.carryOut(
                                    part.host().mirror(),
                                    member,
                                    request,
                                    ReplicaRequests.call(part.host().mirror(), request.group(), volume))))
                    .exceptionally(e -> refusal.apply(String.valueOf(e.getMessage())))
                    .toCompletableFuture();
        }
        CompletableFuture<ReplicaCreated> reply = new CompletableFuture<>();
        Runnable restartTimeout = KeepAlive.expect(
                reply, PEER, refusal.apply("the agent did not respond within " + PEER.toSeconds() + " s"));
        part.registry().tell(new Groups.AskReplica(member, volume, request, reply, restartTimeout));
        return reply;
    }
}
