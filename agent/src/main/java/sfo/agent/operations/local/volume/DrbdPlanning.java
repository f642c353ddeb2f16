package sfo.agent.operations.local.volume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.runtime.AgentContext;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;
import sfo.protocol.peer.MirrorMessage.ReplicaCreated;

/** Asks the members whether they can run a managed DRBD resource, and plans it. */
record DrbdPlanning(AgentContext agent, GroupAccess access, Replicas replicas) {
    /** A placeholder size, valid for every file system, until the devices have been measured. */
    private static final long DRAFT_BYTES = 64 << 20;

    /** Plans the new volume and passes it to {@code next}. Refuses instead if a member cannot host the volume. */
    CompletionStage<Answer> plan(
            GroupDefinition group,
            List<GroupDefinition> known,
            Requests.NewVolumes request,
            Function<Volume, CompletionStage<Answer>> next) {
        Requests.NewVolume n = request.volumes().get(0);
        Volume draft;
        try {
            draft = DefinitionRules.volumes(
                            group,
                            known,
                            List.of(new Requests.NewVolume(
                                    n.group(),
                                    n.name(),
                                    DRAFT_BYTES,
                                    n.fileSystem(),
                                    n.mode(),
                                    n.onLinkLoss(),
                                    n.backing())))
                    .get(0);
        } catch (IllegalArgumentException e) {
            return completedFuture(Answer.invalid(e));
        }
        return surveyed(group, draft, surveys -> {
            if (!request.keepData()) {
                return planned(group, known, draft, n.bytes(), surveys, next);
            }
            ManagedDrbd.Survey own = Objects.requireNonNull(surveys.get(access.self()));
            long bytes = ManagedDrbd.deviceBytes(own.fileSystemBytes());
            if (bytes == 0) {
                return refused(List.of(ReasonCode.BACKING_UNUSABLE.blocks(
                        draft.device(access.self())
                                + " holds no ext4, XFS or btrfs file system, and a ZFS pool leaves no room for DRBD's metadata",
                        "use --engine builtin")));
            }
            Optional<String> shrink =
                    ManagedDrbdRules.shrinking(n.fileSystem(), draft.device(access.self()), own.bytes());
            List<Reason> full = withoutRoom(draft, surveys, bytes, shrink);
            return full.isEmpty() ? planned(group, known, draft, bytes, surveys, next) : refused(full);
        });
    }

    /** Plans the volume as a DRBD resource on its current devices, and passes the result to {@code next}. */
    CompletionStage<Answer> planConversion(
            GroupDefinition group,
            List<GroupDefinition> known,
            Volume volume,
            Function<Volume, CompletionStage<Answer>> next) {
        // Use a new port, because the built-in mirror occupies the current one until the conversion ends.
        Volume draft = new Volume(
                volume.name(),
                volume.bytes(),
                volume.fileSystem(),
                volume.mode(),
                volume.onLinkLoss(),
                DefinitionRules.nextPort(known),
                volume.backing());
        return surveyed(group, draft, surveys -> {
            List<Reason> full = withoutRoom(draft, surveys, volume.bytes(), Optional.empty());
            return full.isEmpty() ? planned(group, known, draft, volume.bytes(), surveys, next) : refused(full);
        });
    }

    private List<Reason> withoutRoom(
            Volume draft, Map<String, ManagedDrbd.Survey> surveys, long bytes, Optional<String> shrink) {
        return surveys.entrySet().stream()
                .flatMap(survey -> ManagedDrbdRules.withoutRoom(
                        survey.getKey(),
                        draft.device(survey.getKey()),
                        survey.getValue().bytes(),
                        bytes,
                        shrink.filter(any -> survey.getKey().equals(access.self())))
                        .stream())
                .toList();
    }

    private CompletionStage<Answer> surveyed(
            GroupDefinition group,
            Volume draft,
            Function<Map<String, ManagedDrbd.Survey>, CompletionStage<Answer>> next) {
        return access.survey(group.members()).thenApply(Prerequisites::tooOld).thenCompose(older -> {
            return !older.isEmpty()
                    ? refused(older)
                    : replicas.surveyDrbd(group.name(), group.members(), draft).thenCompose(replies -> {
                        List<Reason> faults = replies.stream()
                                .flatMap(reply -> fault(reply).stream())
                                .toList();
                        Map<String, ManagedDrbd.Survey> byMember = byMember(replies);
                        List<Reason> reasons = Stream.of(
                                        faults.stream(),
                                        ManagedDrbdRules.mixedSectors(draft.name(), byMember).stream(),
                                        ManagedDrbdRules.withoutWireGuard(byMember).stream())
                                .flatMap(Function.identity())
                                .toList();
                        return reasons.isEmpty() ? next.apply(byMember) : refused(reasons);
                    });
        });
    }

    /** Why some members cannot give an existing volume a tunnel. */
    CompletionStage<List<Reason>> againstEncryption(GroupDefinition group, Volume volume) {
        return access.survey(group.members())
                .thenApply(surveys -> surveys.stream()
                        .filter(survey -> !survey.supports(Feature.DRBD_ENCRYPTION_IN_PLACE))
                        .map(survey -> ReasonCode.UPGRADE_NEEDED.blocks(
                                "the agent on " + survey.appliance()
                                        + " is an older release that cannot do this with DRBD",
                                "upgrade the agent on " + survey.appliance()))
                        .toList())
                .thenCompose(older -> !older.isEmpty()
                        ? completedFuture(older)
                        : replicas.prepare(group.name(), group.members(), List.of(volume.withTunnel()), Action.CHECK)
                                .thenApply(faults -> faults.stream()
                                        .map(fault -> ReasonCode.BACKING_UNUSABLE.blocks(
                                                fault, "fix the cause, then repeat the command"))
                                        .toList()));
    }

    static Map<String, ManagedDrbd.Survey> byMember(List<ReplicaCreated> replies) {
        Map<String, ManagedDrbd.Survey> surveys = new TreeMap<>();
        replies.forEach(reply -> reply.drbd().ifPresent(survey -> surveys.put(reply.from(), survey)));
        return surveys;
    }

    private static CompletionStage<Answer> planned(
            GroupDefinition group,
            List<GroupDefinition> known,
            Volume draft,
            long bytes,
            Map<String, ManagedDrbd.Survey> surveys,
            Function<Volume, CompletionStage<Answer>> next) {
        Volume planned;
        try {
            planned = ManagedDrbdRules.plan(
                    group.name(), draft, bytes, UUID.randomUUID().toString(), known, List.copyOf(surveys.values()));
        } catch (IllegalArgumentException e) {
            return completedFuture(Answer.invalid(e));
        }
        return next.apply(planned);
    }

    private Optional<Reason> fault(ReplicaCreated reply) {
        return reply.refused()
                .or(() -> reply.drbd()
                        .flatMap(survey -> agent.settings().peers().stream()
                                .filter(peer -> peer.appliance().equals(reply.from())
                                        && !peer.mirrorAddress().equals(survey.address()))
                                .map(peer -> "its mirror-address is " + survey.address() + ", but sfo.peers on "
                                        + access.self() + " has " + peer.mirrorAddress())
                                .findFirst()))
                .map(why -> ReasonCode.BACKING_UNUSABLE.blocks(
                        reply.from() + ": " + why, "fix the cause, or use the built-in mirror (--engine builtin)"));
    }

    /** A line that recommends DRBD for a volume of the built-in mirror; empty unless every member could run it. */
    CompletionStage<String> recommendation(GroupDefinition group, Volume volume) {
        if (!(volume.kind() instanceof VolumeKind.BuiltIn)
                || !volume.backing().values().stream().allMatch(path -> path.startsWith("/dev/"))) {
            return completedFuture("");
        }
        return access.survey(group.members())
                .thenCompose(surveys -> surveys.size() < group.members().size()
                        ? completedFuture("")
                        : replicas.surveyDrbd(group.name(), group.members(), volume)
                                .thenApply(DrbdPlanning::advice));
    }

    private static String advice(List<ReplicaCreated> replies) {
        List<ManagedDrbd.Survey> surveys =
                replies.stream().flatMap(reply -> reply.drbd().stream()).toList();
        if (surveys.size() < replies.size()
                || !ManagedDrbdRules.withoutWireGuard(byMember(replies)).isEmpty()
                || ManagedDrbdRules.mixedSectors("", byMember(replies)).isPresent()) {
            return "";
        }
        return "\nEvery member has DRBD: --engine drbd gives faster writes"
                + (surveys.stream().anyMatch(ManagedDrbd.Survey::encrypts)
                        ? "."
                        : ", but is not encrypted, because of the setting encrypt-drbd = false.");
    }

    /** The port that a firewall must allow, and whether the link is encrypted. */
    static String describeLink(Volume volume) {
        return volume.hasTunnel()
                ? "UDP port " + volume.port() + ". WireGuard encrypts DRBD's link"
                : "TCP port " + volume.port() + ". DRBD's link is authenticated but not encrypted";
    }

    static CompletionStage<Answer> refused(List<Reason> reasons) {
        return completedFuture(Answer.refused("The DRBD resource cannot be created. No changes were made.", reasons));
    }
}
