package sfo.agent.operations.local.group;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.volume.Replicas;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.ops.api.Call;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/** {@code sfo group replace GROUP a a}: a member keeps its name, and gets new replicas, backing paths or NICs. */
record MemberRebuild(GroupsPart part, GroupAccess access, Replicas replicas) {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    CompletionStage<Answer> rebuild(Requests.MembersChange c, Operator by) {
        String member = c.in().orElseThrow();
        return access.snapshot(c.group()).thenCompose(known -> {
            GroupDefinition after =
                    DefinitionRules.withRebuilt(known.state().definition().orElseThrow(), c);
            boolean self = member.equals(access.self());
            if (self && known.standing() == Standing.HOLDS) {
                return replaceServedDisks(known, after, c, by);
            }
            boolean renames = self && !(c.nics().isEmpty() && c.backing().isEmpty());
            Optional<Answer> refusal = renames ? Optional.empty() : access.notNow(c.group(), known);
            if (refusal.isPresent()) {
                return completedFuture(refusal.get());
            }
            return access.survey(List.of(member)).thenCompose(surveys -> {
                List<String> flaws = surveys.isEmpty()
                        ? List.of(member + " is not responding; start its agent")
                        : DefinitionRules.flaws(after, surveys.get(0));
                if (!flaws.isEmpty()) {
                    return refused(String.join("; ", flaws));
                }
                return renames
                        ? renameOwn(after, c, by)
                        : replicas.ifUsableIn(
                                after, List.of(member), after.volumes(), c.wipe(), () -> recreate(known, after, c, by));
            });
        });
    }

    /**
     * Replaces the active appliance's failed disks while DRBD serves from the replica. A disk that has not failed is
     * refused.
     */
    private CompletionStage<Answer> replaceServedDisks(
            GroupViews.Known known, GroupDefinition after, Requests.MembersChange c, Operator by) {
        List<Volume> volumes = after.volumes().stream()
                .filter(volume -> c.backing().containsKey(volume.name()))
                .toList();
        if (volumes.isEmpty()
                || !c.nics().isEmpty()
                || volumes.stream().anyMatch(volume -> volume.managedDrbd().isEmpty())) {
            return refused(access.self() + " is the active appliance, and only a standby can be rebuilt, except for a"
                    + " failed disk of --engine drbd, named with --backing");
        }
        Optional<Answer> refusal = access.notNow(c.group(), known);
        List<String> self = List.of(access.self());
        return refusal.isPresent()
                ? completedFuture(refusal.get())
                : replicas.ifUsableIn(
                        after,
                        self,
                        volumes,
                        c.wipe(),
                        () -> replicas.create(c.group(), self, volumes)
                                .thenCompose(attached -> define(c, by))
                                .exceptionally(MemberRebuild::incomplete));
    }

    private static Answer incomplete(Throwable e) {
        return Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "The rebuild is incomplete: " + Failures.why(e) + ". Fix the cause and repeat the command.");
    }

    private CompletionStage<Answer> recreate(
            GroupViews.Known known, GroupDefinition after, Requests.MembersChange c, Operator by) {
        return replicas.create(c.group(), c.in().stream().toList(), after.volumes())
                .thenCompose(created -> part.runner().blocking(() -> {
                    for (Volume volume : after.volumes()) {
                        boolean lost = !ReplicaRules.unusable(List.of(volume), known.replicas())
                                        .isEmpty()
                                || c.backing().containsKey(volume.name());
                        // Detect writes that are blocked on this member, as happens if the mirror still connects to the
                        // member's previous address.
                        boolean waitsForMember = after.standbyOf(access.self()).equals(c.in())
                                && known.mirrors().stream()
                                        .anyMatch(mirror -> mirror.volume().equals(volume.name())
                                                && mirror.sync() == MirrorState.Sync.BLOCKED);
                        if ((lost || waitsForMember)
                                && volume.kind() instanceof VolumeKind.BuiltIn
                                && volume.onLinkLoss() == Volume.LinkLoss.BLOCK) {
                            part.host().mirror().distrust(c.group(), volume, Call.within(LIMIT));
                        }
                    }
                    return after;
                }))
                .thenCompose(released -> define(c, by))
                .exceptionally(MemberRebuild::incomplete);
    }

    /**
     * Changes this appliance's own backing paths. A new path must lead to the same disk, because there is no source to
     * copy from while the group is not served.
     */
    private CompletionStage<Answer> renameOwn(GroupDefinition after, Requests.MembersChange c, Operator by) {
        return part.runner()
                .blocking(() -> {
                    for (Volume volume : after.volumes()) {
                        if (c.backing().containsKey(volume.name())) {
                            part.host().mirror().verifyBacking(c.group(), volume, Call.within(LIMIT));
                        }
                    }
                    return after;
                })
                .handle((verified, e) -> e == null ? define(c, by) : refused(String.valueOf(e.getMessage())))
                .thenCompose(answer -> answer);
    }

    private CompletionStage<Answer> define(Requests.MembersChange c, Operator by) {
        return access.change(
                c.group(),
                d -> DefinitionRules.withRebuilt(d, c),
                "Member " + c.in().orElseThrow() + " is set up again. To follow its resync, run: sfo volume show "
                        + c.group(),
                by);
    }

    private static CompletionStage<Answer> refused(String why) {
        return completedFuture(Answer.refused("No changes were made: " + why, List.of()));
    }
}
