package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Reports or removes what would prevent a served volume from being unmounted. */
public final class BusyMounts {
    private static final Logger LOG = LoggerFactory.getLogger(BusyMounts.class);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    /** The wait between SIGTERM and SIGKILL. It is short because clients are waiting. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    private static final Poll POLL = Poll.every(Duration.ofMillis(20));

    private BusyMounts() {}

    /**
     * Returns a finding if something would prevent the volume from being unmounted.
     *
     * @param servers processes to ignore, because they are stopped before the unmount
     */
    public static Optional<Reason> of(Volume volume, Path point, List<ProcessHandle> servers) throws HostException {
        ProcessHandle agent = ProcessHandle.current();
        Set<Long> own = Stream.concat(servers.stream(), Stream.of(agent))
                .map(ProcessHandle::pid)
                .collect(Collectors.toSet());
        List<String> holders = names(
                point,
                process -> ProcessHandle.of(pid(process))
                        .map(it -> descendsFrom(it, own))
                        .orElse(true));
        return holders.isEmpty()
                ? Optional.empty()
                : Optional.of(ReasonCode.MOUNT_BUSY
                        .blocks(point + " is in use by " + String.join(", ", holders), "stop or unmount these first")
                        .about("volume:" + volume.name()));
    }

    private static boolean descendsFrom(ProcessHandle process, Set<Long> ancestors) {
        return ancestors.contains(process.pid())
                || process.parent()
                        .filter(parent -> descendsFrom(parent, ancestors))
                        .isPresent();
    }

    static List<String> names(Path point, Predicate<Path> ignored) throws HostException {
        return VolumeHolders.of(new Exec(), point, ignored, Call.within(LIMIT)).names();
    }

    /** Kills the processes that use the file system mounted at {@code point}, and returns their names. */
    public static Set<String> kill(Path point) throws HostException {
        Set<String> killed = new TreeSet<>();
        for (Path process : VolumeHolders.of(new Exec(), point, BusyMounts::isVital, Call.within(LIMIT))
                .processes()) {
            killed.add(ProcFs.name(process));
            ProcessHandle.of(pid(process)).ifPresent(ProcessHandle::destroyForcibly);
        }
        return killed;
    }

    /**
     * Kills the processes and detaches the mounts and devices that keep the file system busy. Reports each of them
     * once, as a progress message. Any that remain are reported when the unmount fails.
     */
    static void evict(Exec exec, Path point, Call call) throws HostException {
        Call patience = call.atMost(LIMIT);
        Call grace = call.atMost(GRACE);
        Set<String> reported = new HashSet<>();
        Set<Path> terminated = new HashSet<>();
        while (!patience.left().isZero()) {
            VolumeHolders holders = VolumeHolders.of(exec, point, BusyMounts::isVital, call);
            for (Path process : holders.processes()) {
                if (terminated.add(process)) {
                    call.progress().accept(ProcFs.name(process));
                    ProcessHandle.of(pid(process)).ifPresent(ProcessHandle::destroy);
                } else if (grace.left().isZero()) {
                    ProcessHandle.of(pid(process)).ifPresent(ProcessHandle::destroyForcibly);
                }
            }
            // Detach mounts only after all processes have gone, because processes that use a detached mount can no
            // longer be found.
            if (holders.processes().isEmpty()) {
                List<String> names = holders.names();
                if (!detach(exec, holders, call)) {
                    return;
                }
                names.stream().filter(reported::add).forEach(call.progress());
            }
            POLL.pause();
        }
    }

    /** Returns whether anything was detached. */
    private static boolean detach(Exec exec, VolumeHolders holders, Call call) throws HostException {
        boolean detached = false;
        for (Path file : holders.swapFiles()) {
            detached |= succeeds(exec, call, "swapoff", file.toString());
        }
        for (Path loop : holders.loops()) {
            detached |= succeeds(exec, call, "losetup", "--detach", loop.toString());
        }
        for (MountTree.Entry mount : holders.mounts()) {
            // Check that the mount still exists. Detaching an earlier mount may have removed it, and its path would
            // then refer to a different mount.
            if (mount.isSeenBy(mount.process())) {
                String namespace = "--namespace=" + mount.process().resolve("ns/mnt");
                String point = mount.point().toString();
                // Stop mount propagation first. Otherwise, detaching a recursive bind of /dev would also unmount the
                // host's /dev/pts.
                detached |= succeeds(exec, call, "mount", namespace, "-n", "-c", "--make-rslave", point)
                        && succeeds(exec, call, "umount", namespace, "-n", "-c", "-i", "--lazy", point);
            }
        }
        return detached;
    }

    private static boolean succeeds(Exec exec, Call call, String... command) throws HostException {
        Exec.Output output = exec.run(call, command);
        if (!output.ok()) {
            LOG.warn("{} failed: {}", String.join(" ", command), output.err().strip());
        }
        return output.ok();
    }

    private static boolean isVital(Path process) {
        return pid(process) == 1 || pid(process) == ProcessHandle.current().pid();
    }

    private static long pid(Path process) {
        return Long.parseLong(String.valueOf(process.getFileName()));
    }
}
