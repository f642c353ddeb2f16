package sfo.agent.operations.local.volume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.ExistingDataRules;
import sfo.ops.api.Call;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** The checks before a volume is created from existing data. None of them changes anything. */
record ExistingDataChecks(GroupsPart part, GroupAccess access, Replicas replicas) {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** See {@code VolumeOperations.existingData}. */
    CompletionStage<Answer> inspect(String group, String volume, String device) {
        return access.ifKnownAndActive(
                group,
                known -> part.runner()
                        .blocking(() -> Answer.done(
                                "",
                                part.host()
                                        .mirror()
                                        .inspectExisting(
                                                group,
                                                volume,
                                                Path.of(device),
                                                known.state().claim(),
                                                Call.within(LIMIT))))
                        .exceptionally(e -> refused(unusable(access.self() + ": " + e.getMessage()))));
    }

    /** Runs {@code next} if the data can be kept, and nothing on the peer endangers it. */
    CompletionStage<Answer> ifSafe(
            String group, Volume volume, List<String> peers, boolean wipe, Supplier<CompletionStage<Answer>> next) {
        String device = volume.device(access.self());
        return inspect(group, volume.name(), device).thenCompose(inspected -> {
            if (!(inspected.body().orElse(null) instanceof ExistingData)) {
                return completedFuture(inspected);
            }
            CompletionStage<Optional<Reason>> objection = completedFuture(Optional.empty());
            for (String peer : peers) {
                objection = objection.thenCompose(
                        found -> found.isPresent() ? completedFuture(found) : against(peer, group, volume, wipe));
            }
            return objection.thenCompose(
                    found -> found.isPresent() ? completedFuture(refused(found.get())) : next.get());
        });
    }

    private CompletionStage<Optional<Reason>> against(String peer, String group, Volume volume, boolean wipe) {
        return access.survey(List.of(peer), true, Optional.empty()).thenCompose(surveys -> {
            Optional<Reason> found = ExistingDataRules.against(peer, group, volume.name(), surveys);
            if (found.isPresent() || !wipe) {
                return completedFuture(found);
            }
            return replicas.wouldErase(group, peer, volume)
                    .thenCompose(erases -> erases ? sameDisk(peer, group, volume) : completedFuture(Optional.empty()));
        });
    }

    private CompletionStage<Optional<Reason>> sameDisk(String peer, String group, Volume volume) {
        String backing = volume.device(peer);
        return part.checksums()
                .ask(peer, group, volume, 0, 1)
                .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .thenCombine(
                        part.runner()
                                .blocking(() -> part.host().mirror().sums(group, volume, 0, 1, Call.within(LIMIT))),
                        (replica, kept) -> ExistingDataRules.sameDisk(peer, backing, kept, replica))
                .exceptionally(e -> Optional.of(unusable(
                        peer + ": cannot verify that " + backing + " is not the device to keep: " + e.getMessage())));
    }

    private static Reason unusable(String text) {
        return ReasonCode.BACKING_UNUSABLE.blocks(text, "fix the cause, then repeat the command");
    }

    private static Answer refused(Reason reason) {
        return Answer.refused(
                "The volume cannot be created from existing data. No changes were made.", List.of(reason));
    }
}
