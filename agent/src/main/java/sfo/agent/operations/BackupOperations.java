package sfo.agent.operations;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;

/** Creates, reads and restores config backups. */
public interface BackupOperations {

    /** Creates a backup, and completes when every peer has stored it or is unreachable. */
    CompletionStage<Answer> backupNow();

    /** The body is a list of {@link Views.BackupView}. */
    CompletionStage<Answer> listBackups();

    /**
     * Lists the backups, or returns empty if they cannot be listed within half a second: a slow disk must not delay a
     * status or an alert.
     */
    default CompletionStage<Optional<List<Views.BackupView>>> listPromptly() {
        return CompletableFuture.completedFuture(this)
                .thenCompose(BackupOperations::listBackups)
                .thenApply(answer -> answer.body()
                        .map(body -> ((List<?>) body)
                                .stream().map(Views.BackupView.class::cast).toList()))
                .exceptionally(e -> Optional.empty())
                .completeOnTimeout(Optional.empty(), 500, TimeUnit.MILLISECONDS);
    }

    /** Reads a backup. The answer's body is its {@link sfo.protocol.model.Inventory}. */
    CompletionStage<Answer> backup(String appliance, long sequence);

    /** Exports a backup, by default the newest valid one. The answer's body is the text of its file. */
    CompletionStage<Answer> exportBackup(String appliance, OptionalLong sequence);

    /** Verifies an exported backup. The body is its {@link sfo.protocol.model.Inventory}. */
    CompletionStage<Answer> readBackup(String text, boolean trustSigner);

    /** Restores an existing group's shares, targets and services from a backup. */
    CompletionStage<Answer> rollBack(GroupDefinition backup, Requests.Operator by);

    /**
     * Rebuilds and serves a group from a backup and this appliance's data disks, after every appliance has lost the
     * group's definition.
     */
    CompletionStage<Answer> recoverGroup(
            GroupDefinition backup, boolean dryRun, Requests.Operator by, Consumer<Progress> progress);

    /** Verifies every stored backup again. */
    CompletionStage<Answer> verifyBackups();
}
