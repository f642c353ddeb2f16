package sfo.agent.backup;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import sfo.agent.rules.backup.BadBackup;

/**
 * Gives actors asynchronous access to the {@link BackupVault}. Tasks run one at a time, in order, on a blocking
 * executor.
 */
final class SerialVault {
    private final Executor blocking;
    private final Opening opening;
    /** Needs no lock, because only the serialized tasks use it. */
    private @Nullable BackupVault vault;

    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    interface Opening {
        BackupVault open() throws IOException;
    }

    interface Work<T> {
        T on(BackupVault vault) throws IOException, BadBackup;
    }

    SerialVault(Executor blocking, Opening opening) {
        this.blocking = blocking;
        this.opening = opening;
    }

    /**
     * Queues a task. If the task throws, the returned stage fails. If the vault cannot be opened, the next task tries
     * to open it again.
     */
    synchronized <T> CompletionStage<T> ask(Work<T> work) {
        CompletableFuture<T> next = last.handleAsync((done, failed) -> run(work), blocking);
        last = next;
        return next;
    }

    /** Describes a failure of {@link #ask} for the operator. */
    static String reason(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause.getMessage() == null || !(cause instanceof IOException || cause instanceof BadBackup)
                ? cause.toString()
                : cause.getMessage();
    }

    private <T> T run(Work<T> work) {
        try {
            BackupVault open = vault;
            if (open == null) {
                open = opening.open();
                vault = open;
            }
            return work.on(open);
        } catch (IOException | BadBackup e) {
            throw new CompletionException(e);
        }
    }
}
