package sfo.agent.operations.local.backup;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.StatusReply;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import sfo.agent.backup.Backups;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.BackupOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HealthChecks;
import sfo.agent.operations.local.share.LocalShares;
import sfo.agent.rules.definition.RestoreRules;
import sfo.agent.runtime.AgentContext;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;

/** Passes requests to the backup actor, and restores groups from its backups. */
public record LocalBackups(
        AgentContext agent, GroupsPart part, GroupAccess access, HealthChecks health, LocalShares shares)
        implements BackupOperations {
    private static final Duration LOOK = GroupAccess.LOOK;

    private static final Duration BACKUP = Duration.ofSeconds(70);

    @Override
    public CompletionStage<Answer> backupNow() {
        return backups(Backups.BackupNow::new, BACKUP, sent -> {
            boolean all = sent.outcomes().stream().allMatch(o -> o.fate() == Backups.Fate.STORED);
            List<String> lines = sent.outcomes().stream()
                    .map(o -> o.peer() + " " + o.fate() + (o.detail().isEmpty() ? "" : " (" + o.detail() + ")"))
                    .toList();
            return new Answer(
                    all ? ExitCode.DONE : ExitCode.ROLLED_BACK,
                    "config backup " + sent.ref().sequence() + ": " + String.join(", ", lines),
                    List.of(),
                    Optional.of(Map.of("sequence", sent.ref().sequence(), "peers", sent.outcomes())));
        });
    }

    @Override
    public CompletionStage<Answer> listBackups() {
        return backups(Backups.ListAll::new, LOOK, list -> Answer.done(list.size() + " config backups", list));
    }

    @Override
    public CompletionStage<Answer> backup(String appliance, long sequence) {
        return this.<Inventory>backups(
                reply -> new Backups.Show(appliance, sequence, reply),
                LOOK,
                inventory -> Answer.done("config backup " + sequence + " of " + appliance, inventory));
    }

    @Override
    public CompletionStage<Answer> exportBackup(String appliance, OptionalLong sequence) {
        return this.<String>backups(
                reply -> new Backups.Export(appliance, sequence, reply), LOOK, text -> Answer.done("", text));
    }

    @Override
    public CompletionStage<Answer> readBackup(String text, boolean trustSigner) {

        return this.<Inventory>backups(
                reply -> new Backups.Read(text, trustSigner, reply), LOOK, inventory -> Answer.done("", inventory));
    }

    @Override
    public CompletionStage<Answer> rollBack(GroupDefinition backup, Operator by) {
        return shares.validated(
                        backup.name(),
                        d -> RestoreRules.rolledBack(d, backup),
                        LocalShares.Directories.IGNORED,
                        "The shares, targets and jobs of group " + backup.name() + " are restored",
                        by)
                .thenCompose(answer -> health.withOffline(backup.name(), answer));
    }

    @Override
    public CompletionStage<Answer> recoverGroup(
            GroupDefinition backup, boolean dryRun, Operator by, Consumer<Progress> progress) {
        return new GroupRecovery(agent, part, access)
                .recover(backup, dryRun, by, progress)
                .thenCompose(answer ->
                        dryRun ? CompletableFuture.completedFuture(answer) : health.withOffline(backup.name(), answer));
    }

    @Override
    public CompletionStage<Answer> verifyBackups() {
        return backups(
                Backups.VerifyNow::new,
                BACKUP,
                v -> v.bad().isEmpty()
                        ? Answer.done(v.checked() + " config backups verified", v)
                        : Answer.of(ExitCode.NEEDS_ATTENTION, String.join("; ", v.bad()))
                                .with(v));
    }

    private <T> CompletionStage<Answer> backups(
            akka.japi.function.Function<ActorRef<StatusReply<T>>, Backups.Command> ask,
            Duration limit,
            Function<T, Answer> answer) {
        ActorSystem<Void> system =
                agent.system().orElseThrow(() -> new IllegalStateException("the agent is starting: try again"));
        return AskPattern.askWithStatus(part.backups(), ask, limit, system.scheduler())
                .toCompletableFuture()
                .orTimeout(limit.toMillis() + 1000, TimeUnit.MILLISECONDS)
                .thenApply(answer)
                .exceptionally(e -> Answer.of(
                        ExitCode.USAGE,
                        String.valueOf(
                                e.getCause() == null
                                        ? e.getMessage()
                                        : e.getCause().getMessage())));
    }
}
