package sfo.agent.group;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.progress.StoredProgress;
import sfo.ops.api.Call;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;
import sfo.protocol.model.Timings;

/** Stores one group's progress in the data directory, and reads it from the local copies (ADR 0016). */
final class ProgressKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressKeeper.class);
    private static final Duration READ_LIMIT = Timings.SPIN_UP.plusSeconds(10);

    private final String group;
    private final GroupEnvironment around;
    private final Path file;
    private final AtomicReference<@Nullable StoredProgress> unwritten = new AtomicReference<>();
    private final AtomicBoolean writing = new AtomicBoolean();
    private volatile String lastError = "";

    ProgressKeeper(String group, GroupEnvironment around) {
        this.group = group;
        this.around = around;
        this.file = around.settings().data().resolve("progress").resolve(group + ".json");
    }

    /** A damaged file counts as lost. The other voters then supply the record again. */
    StoredProgress load() {
        try {
            return Json.readComplete(Files.readString(file), StoredProgress.class);
        } catch (NoSuchFileException none) {
            return StoredProgress.NONE;
        } catch (IOException | UncheckedIOException e) {
            LOG.warn(
                    "Cannot read {}, so the progress of group {} is taken from the peers: {}",
                    file,
                    group,
                    e.getMessage());
            return StoredProgress.NONE;
        }
    }

    /** Writes in the background, one file at a time, so that a hung disk blocks only one thread. */
    void store(StoredProgress progress, Consumer<Input> results) {
        unwritten.set(progress);
        writeNext(results);
    }

    private void writeNext(Consumer<Input> results) {
        if (unwritten.get() != null && writing.compareAndSet(false, true)) {
            around.runner().waiting(() -> write(results)).whenComplete((done, error) -> {
                // A rejected task only means that the agent has stopped.
                if (!(error instanceof RejectedExecutionException)) {
                    report(error == null ? "" : Failures.why(error));
                    writing.set(false);
                    writeNext(results);
                }
            });
        }
    }

    private Path write(Consumer<Input> results) throws IOException {
        StoredProgress next = unwritten.getAndSet(null);
        if (StoredProgress.NONE.equals(next)) {
            Durable.delete(file);
        } else if (next != null) {
            Durable.write(file, Json.bytes(next));
            results.accept(new Input.ProgressStored(next));
        }
        return file;
    }

    private void report(String error) {
        if (!error.isEmpty() && !error.equals(lastError)) {
            LOG.warn("Cannot write {}: {}", file, error);
        }
        lastError = error;
    }

    void read(MemberEffect.ReadProgress request, Consumer<Input> results) {
        around.runner()
                .waiting(() -> around.host()
                        .health()
                        .readProgress(group, request.volume(), request.offset(), Call.within(READ_LIMIT)))
                .whenComplete((found, error) -> results.accept(new Input.ProgressRead(
                        request.volume().name(),
                        request.subject(),
                        Optional.ofNullable(found),
                        error == null ? "" : Failures.why(error))));
    }
}
