package sfo.ops.linux;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.ReplacedCode;
import sfo.ops.exec.Systemd;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Reports the processes that still run old code after a package update. Nothing restarts them automatically. */
public final class UpdateFindings {
    private UpdateFindings() {}

    public static List<Reason> ofAgent(String appliance) {
        return ReplacedCode.of(ProcessHandle.current().pid()).stream()
                .map(file -> ReasonCode.CODE_REPLACED.warns(
                        "the agent on " + appliance + " still runs code that an update has replaced, such as " + file,
                        Systemd.isRunning()
                                ? "on " + appliance + ", run: systemctl restart sfo-agent"
                                : "restart the agent on " + appliance))
                .toList();
    }

    /** Covers the group's servers and units, and the mirror daemons of the active appliance and the standby. */
    static List<Reason> ofGroup(String appliance, GroupDefinition group, QemuMirror mirror) throws HostException {
        List<Long> pids = new ArrayList<>(servers(group.name()).toList());
        if (group.replicaHolders().contains(appliance)) {
            pids.addAll(mirror.daemons(group.name()));
        }
        Map<String, String> files = new TreeMap<>();
        for (long pid : pids) {
            ReplacedCode.of(pid).ifPresent(file -> files.put(program(pid), file));
        }
        return files.values().stream()
                .limit(1)
                .map(file -> ReasonCode.CODE_REPLACED.warns(
                        "on " + appliance + ", " + String.join(", ", files.keySet()) + " of group " + group.name()
                                + (files.size() == 1 ? " still runs" : " still run")
                                + " code that an update has replaced, such as " + file,
                        "a move restarts the group's processes on both appliances; when both are updated and out of maintenance, run: sfo move "
                                + group.name()))
                .toList();
    }

    /** The servers' processes, without their forked children. Samba forks one for each client. */
    private static Stream<Long> servers(String group) throws HostException {
        if (!Files.exists(GroupServers.namespace(group))) {
            return Stream.empty();
        }
        Set<ProcessHandle> all = Set.copyOf(Namespace.of(group).processes());
        return all.stream()
                .filter(process -> process.parent()
                        .filter(parent ->
                                all.contains(parent) && program(parent.pid()).equals(program(process.pid())))
                        .isEmpty())
                .map(ProcessHandle::pid);
    }

    private static String program(long pid) {
        return String.valueOf(ProcFs.target(Path.of("/proc/" + pid + "/exe")).getFileName())
                .replaceFirst("(\\.dpkg-\\w+)? \\(deleted\\)$", "");
    }
}
