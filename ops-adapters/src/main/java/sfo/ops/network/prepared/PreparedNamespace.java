package sfo.ops.network.prepared;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ToolOutput;

/**
 * A network namespace with nothing but its loopback interface, which can become a group's. It has no name. A child process
 * keeps it alive, and ends with the agent.
 */
public final class PreparedNamespace {
    /** The name of the process that keeps the namespace alive. */
    public static final String HOLDER = "sfo-prepared";

    private static final String SCRIPT =
            "printf " + HOLDER + " >/proc/$$/comm; ip link set dev lo up >&2; echo; read -r _";

    /** By group. It is static because the names of namespaces also belong to the whole host. */
    private static final Map<String, Process> HOLDERS = new ConcurrentHashMap<>();

    private PreparedNamespace() {}

    /** Does nothing if the group has one. */
    public static void create(Exec exec, String group, Call call) throws HostException {
        if (path(group).isPresent()) {
            return;
        }
        var ready = new AtomicBoolean();
        Process holder = exec.follow(List.of("unshare", "--net", "/bin/sh", "-ec", SCRIPT), _ -> ready.set(true));
        if (!Poll.QUICKLY.within(call, () -> ready.get() || !holder.isAlive()) || !ready.get()) {
            holder.descendants().forEach(ProcessHandle::destroyForcibly);
            holder.destroyForcibly();
            throw new HostException("cannot create a network namespace; try: unshare --net ip link set dev lo up");
        }
        HOLDERS.put(group, holder);
    }

    /** The file through which a process can enter the namespace. */
    public static Optional<Path> path(String group) {
        return Optional.ofNullable(HOLDERS.get(group))
                .filter(Process::isAlive)
                .map(holder -> Path.of("/proc/" + holder.pid() + "/ns/net"));
    }

    /** Gives the namespace its name. Returns false if there is none, or if that fails. */
    public static boolean adopt(Exec exec, String group, String name, Call call) throws HostException {
        Process holder = HOLDERS.remove(group);
        if (holder == null) {
            return false;
        }
        try {
            if (!holder.isAlive()) {
                return false;
            }
            Exec.Output attached = exec.run(call, "ip", "netns", "attach", name, Long.toString(holder.pid()));
            if (!attached.ok()) {
                LoggerFactory.getLogger(PreparedNamespace.class)
                        .warn(
                                "Cannot use the prepared network namespace of group {}: {}",
                                group,
                                ToolOutput.summary(attached.err()));
            }
            return attached.ok();
        } finally {
            holder.destroy();
        }
    }

    public static void discard(String group) {
        Optional.ofNullable(HOLDERS.remove(group)).ifPresent(Process::destroy);
    }
}
