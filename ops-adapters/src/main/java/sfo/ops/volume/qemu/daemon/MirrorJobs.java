package sfo.ops.volume.qemu.daemon;

import static sfo.ops.volume.qemu.daemon.StorageDaemon.by;
import static sfo.ops.volume.qemu.daemon.StorageDaemon.with;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.qemu.rules.Job;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;

/**
 * The background jobs of the core daemon: the mirror job, and copies of the ranges marked in a bitmap.
 *
 * @param limit the maximum resync rate in bytes per second; 0 for no limit
 */
public record MirrorJobs(StorageDaemon daemon, long limit) {
    private static final String JOB = "mirror";
    private static final Duration POLL = Duration.ofMillis(2);
    private static final Duration SLOWEST_POLL = Duration.ofMillis(200);

    /** Starts the mirror job, with a full copy if {@code everything} is set. */
    public void startMirror(boolean everything, Volume.Mode mode, Call call) throws HostException {
        Map<String, Object> options = Map.of(
                "sync", everything ? "full" : "none",
                "copy-mode", mode == Volume.Mode.SYNCHRONOUS ? "write-blocking" : "background",
                "speed", everything ? limit : 0,
                "on-source-error", "report");
        start("blockdev-mirror", JOB, CoreDaemon.NODE, options, call);
    }

    /** Starts a job that copies from a node to the replica. It stays listed after its end, so that its error can be read. */
    private void start(String command, String id, String from, Map<String, ?> options, Call call) throws HostException {
        Map<String, Object> job = Map.of("job-id", id, "device", from, "target", CoreDaemon.REMOTE);
        Map<String, Object> ending = Map.of("on-target-error", "report", "auto-dismiss", false);
        daemon.execute(call, command, with(with(job, ending), options));
    }

    /**
     * Applies the current rate limit while the job resyncs, even if an earlier agent started it. Lifts the limit
     * afterwards, because it would throttle asynchronous replication.
     */
    public void pace(Job job, Call call) throws HostException {
        if (job.runs()) {
            try {
                daemon.execute(
                        call, "block-job-set-speed", Map.of("device", JOB, "speed", job == Job.COPYING ? limit : 0));
            } catch (Qmp.Refused endedMeanwhile) {
                // The job has ended in the meantime. The next probe will notice that.
            }
        }
    }

    /** Whether copying this many bytes takes more than a second at the rate limit. */
    public boolean holdsBack(long bytes) {
        return limit > 0 && bytes > limit;
    }

    public Job mirror(Call call) throws HostException {
        return job(JOB, call).map(MirrorJobs::state).orElse(Job.NONE);
    }

    private static Job state(JsonNode job) {
        return switch (job.path("status").asText()) {
            case "concluded" -> job.has("error") ? Job.FAILED : Job.NONE;
            case "aborting" -> Job.FAILED;
            case "ready" -> Job.READY;
            default -> Job.COPYING;
        };
    }

    /** The progress of the mirror job; empty if there is no such job. */
    public Optional<ResyncProgress> mirrorProgress(Call call) throws HostException {
        return job(JOB, call).map(MirrorJobs::progress);
    }

    private static ResyncProgress progress(JsonNode job) {
        return ResyncProgress.copying(
                job.path("current-progress").asLong(),
                job.path("total-progress").asLong());
    }

    private Optional<JsonNode> job(String id, Call call) throws HostException {
        return Optional.ofNullable(
                by("id", daemon.execute(call, "query-jobs", Map.of())).get(id));
    }

    private static boolean is(JsonNode job, String status) {
        return job.path("status").asText().equals(status);
    }

    /**
     * Stops a ready mirror after delivering every write.
     *
     * @throws HostException if the mirror fails first
     */
    public void endMirror(Call call) throws HostException {
        Optional<String> error = end(JOB, false, call);
        if (error.isPresent()) {
            throw new HostException("the mirror failed before its last write was delivered: " + error.get());
        }
    }

    /** Cancels all jobs at once. Returns the error of a job that had already failed. */
    public Optional<String> endJobs(Call call) throws HostException {
        Optional<String> why = Optional.empty();
        for (JsonNode job : daemon.execute(call, "query-jobs", Map.of())) {
            if (is(job, "ready") && isIdle(job)) {
                noticeBrokenLink(call);
            }
            Optional<String> error = end(job.path("id").asText(), true, call);
            if (is(job, "concluded")) {
                why = error;
            }
        }
        return why;
    }

    /** Whether the mirror job has finished its resync and has a write in flight. */
    public boolean hasPendingWrites(Call call) throws HostException {
        return job(JOB, call).filter(job -> is(job, "ready") && !isIdle(job)).isPresent();
    }

    /** Whether no client write is in flight. */
    private static boolean isIdle(JsonNode job) {
        return job.path("current-progress").asLong()
                == job.path("total-progress").asLong();
    }

    /**
     * Sends a graceful cancel to an idle mirror job. This makes the job notice a broken link, so that it can then be
     * aborted. Otherwise removing the link would block the daemon's monitor for the whole reconnect delay. Do not call
     * this for a job with writes in flight: that job has already noticed, and a graceful cancel would block it.
     */
    private void noticeBrokenLink(Call call) throws HostException {
        cancel(JOB, false, call);
        LockSupport.parkNanos(POLL.toNanos());
    }

    private Optional<String> end(String id, boolean force, Call call) throws HostException {
        boolean asked = false;
        while (true) {
            JsonNode job = job(id, call).orElse(null);
            if (job == null) {
                return Optional.empty();
            }
            if (is(job, "concluded")) {
                dismiss(id, call);
                return Optional.ofNullable(job.path("error").asText(null));
            }
            // Repeat a forced cancel, because it has no effect until QEMU has noticed the broken link.
            if (force || !asked) {
                cancel(id, force, call);
                asked = true;
            }
            call.check("stopping job " + id);
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private void cancel(String id, boolean force, Call call) throws HostException {
        try {
            daemon.execute(call, "block-job-cancel", Map.of("device", id, "force", force));
        } catch (Qmp.Refused endingAnyway) {
            if (job(id, call)
                    .filter(job -> !is(job, "concluded") && !is(job, "aborting"))
                    .isPresent()) {
                throw endingAnyway;
            }
        }
    }

    private void dismiss(String id, Call call) throws HostException {
        try {
            daemon.execute(call, "job-dismiss", Map.of("id", id));
        } catch (Qmp.Refused dismissedByAnother) {
            if (job(id, call).isPresent()) {
                throw dismissedByAnother;
            }
        }
    }

    /**
     * Copies the ranges that {@link CoreDaemon#beginRound} selected to the replica.
     *
     * @param limited whether the rate limit applies
     * @param listener called repeatedly with the progress of this copy
     * @param abandoned when it returns true, this method stops waiting, but the job keeps running
     */
    public void copyRound(boolean limited, Consumer<ResyncProgress> listener, BooleanSupplier abandoned, Call call)
            throws HostException {
        String id = "copy";
        long begun = System.nanoTime();
        Map<String, Object> options =
                Map.of("sync", "incremental", "bitmap", CoreDaemon.ROUND, "speed", limited ? limit : 0);
        start("blockdev-backup", id, CoreDaemon.ROUND, options, call);
        while (true) {
            JsonNode job = job(id, call).orElseThrow(() -> new HostException("the copy to the replica was cancelled"));
            listener.accept(progress(job));
            if (is(job, "concluded")) {
                dismiss(id, call);
                if (job.has("error")) {
                    throw new HostException("the copy to the replica failed: "
                            + job.path("error").asText());
                }
                return;
            }
            if (abandoned.getAsBoolean()) {
                throw new HostException("the agent is stopping");
            }
            call.check("copying to the replica");
            // Poll quickly at first, then more slowly. Clients wait for the short last round, but an earlier one may
            // take days.
            LockSupport.parkNanos(Math.min(SLOWEST_POLL.toNanos(), POLL.toNanos() + (System.nanoTime() - begun) / 100));
        }
    }
}
