package sfo.ops.offsite.restore;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.server.RunFiles;

/** Keeps a group's volumes from being restored and unmounted at the same time. An unmount cancels the restore. */
public final class RunningRestores {
    private final Exec exec;
    private final Path run;
    private final Set<String> restoring = ConcurrentHashMap.newKeySet();
    private final List<String> stopping = new CopyOnWriteArrayList<>();
    private final Map<String, Object> locks = new ConcurrentHashMap<>();

    @FunctionalInterface
    interface Work {
        void run(Call call) throws HostException;
    }

    /**
     * @param run a directory that is cleared at boot. It holds a marker file for each group whose restore commands may
     *     be running
     */
    public RunningRestores(Exec exec, Path run) {
        this.exec = exec;
        this.run = run;
    }

    private String tag(String group) {
        return "restore " + run.resolve(group);
    }

    void restore(String group, Call call, Work work) throws HostException {
        synchronized (lock(group)) {
            endOrphans(group, call.atMost(Duration.ofSeconds(30)));
            if (stopping.contains(group) || !restoring.add(group)) {
                throw new HostException("group " + group + " is being stopped or restored");
            }
        }
        try {
            RunFiles.write(run.resolve(group), "");
            work.run(new Call(tag(group), call.deadlineNanos(), call.progress()));
        } catch (HostException e) {
            throw stopping.contains(group)
                    ? new HostException(
                            "the restore was stopped to unmount a volume; to see where the group is active, run: sfo status",
                            e)
                    : e;
        } finally {
            restoring.remove(group);
        }
    }

    /** Ends the work of a restore that is being stopped, between its commands. */
    void requireNotStopping(String group) throws HostException {
        if (stopping.contains(group)) {
            throw new HostException("group " + group + " is being stopped");
        }
    }

    /** Stops the group's restore, and runs {@code work} while no new restore can start. */
    void without(String group, Call call, Work work) throws HostException {
        synchronized (lock(group)) {
            stopping.add(group);
        }
        try {
            while (restoring.contains(group)) {
                call.check("stopping the restore of group " + group);
                exec.endOrphans(tag(group), call);
                Poll.QUICKLY.pause();
            }
            endOrphans(group, call);
            work.run(call);
        } finally {
            stopping.remove(group);
        }
    }

    /** Ends the commands that a killed agent left. */
    void endOrphans(String group, Call call) throws HostException {
        synchronized (lock(group)) {
            if (!restoring.contains(group) && Files.exists(run.resolve(group))) {
                exec.endOrphans(tag(group), call);
                RunFiles.delete(run.resolve(group));
            }
        }
    }

    private Object lock(String group) {
        return locks.computeIfAbsent(group, any -> new Object());
    }
}
