package sfo.ops.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.ShellWord;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SystemdUnit;

/**
 * Runs one of the user's systemd units in a group's network namespace, using a drop-in file that a reboot removes. The
 * agent never stops a unit that lacks this file, because it did not start that unit.
 *
 * <p>Facts: {@code running} is yes, broken, held (the start waits for a restore) or due (the restore has ended and the
 * unit can start).
 *
 * @param runtimeUnits systemd's directory for units that last until the next boot; it exists only while systemd runs
 */
public record UnitAdapter(Exec exec, String appliance, List<String> allowed, Path runtimeUnits, Restores restores)
        implements Adapter<SystemdUnit> {
    private static final Set<String> STOPPED = Set.of("inactive", "failed");

    @FunctionalInterface
    public interface Restores {
        /** Why the unit must not start now. */
        Optional<Reason> holdingBack(String group, String unit) throws HostException;
    }

    @Override
    public Class<SystemdUnit> kind() {
        return SystemdUnit.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of("systemctl", "systemd"));
    }

    private Path dropIn(String unit) {
        return runtimeUnits.resolve(unit + ".d").resolve("50-simple-failover.conf");
    }

    /** A marker file that exists while the unit's start is postponed. systemd ignores the file. */
    private Path postponed(String unit) {
        return dropIn(unit).resolveSibling("simple-failover.postponed");
    }

    private static String settings(String group) {
        return "# Written by simple-failover while group " + group
                + " is active here.\n[Service]\nNetworkNamespacePath=" + GroupServers.namespace(group) + "\n";
    }

    private boolean isOurs(String group, String unit) throws HostException {
        return RunFiles.read(dropIn(unit)).equals(settings(group));
    }

    private Map<String, String> show(String unit, Call call) throws HostException {
        return exec.need(call, "systemctl", "show", "--property=LoadState,ActiveState,UnitFileState,Result", "--", unit)
                .lines()
                .map(line -> line.split("=", 2))
                .filter(parts -> parts.length == 2)
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    private static boolean isActive(Map<String, String> state) {
        return List.of("active", "reloading").contains(state.getOrDefault("ActiveState", ""));
    }

    /** Why the unit cannot be started for the group on this appliance. */
    public Optional<Reason> fault(String group, String unit, Call call) throws HostException {
        if (!allowed.contains(unit)) {
            return unusable(
                    unit,
                    "is not allowed",
                    "add it to sfo.allowed-units in the settings of " + appliance + ", then restart that agent");
        }
        if (!Files.isDirectory(runtimeUnits)) {
            return unusable(unit, "cannot run without systemd", "use appliances that run systemd");
        }
        Map<String, String> state = show(unit, call);
        String there = "on " + appliance + ", run: systemctl ";
        if (!"loaded".equals(state.get("LoadState"))) {
            return unusable(unit, "is not installed, or is masked", there + "status " + ShellWord.of(unit));
        }
        // Also match "enabled-runtime", which a generator such as that of Debian's PostgreSQL produces.
        if (state.getOrDefault("UnitFileState", "").startsWith("enabled")) {
            return unusable(unit, "is started at boot", there + "disable " + ShellWord.of(unit));
        }
        return STOPPED.contains(state.getOrDefault("ActiveState", "")) || isOurs(group, unit)
                ? Optional.empty()
                : unusable(unit, "is already running outside group " + group, there + "stop " + ShellWord.of(unit));
    }

    private Optional<Reason> unusable(String unit, String why, String remedy) {
        return Optional.of(ReasonCode.UNIT_UNUSABLE.blocks("unit " + unit + " on " + appliance + " " + why, remedy));
    }

    /**
     * A finding if the unit is waiting for a restore. Unlike an {@link #outage}, this finding does not prevent a move.
     */
    public Optional<Reason> waiting(String group, String unit) throws HostException {
        return Files.exists(postponed(unit)) ? restores.holdingBack(group, unit) : Optional.empty();
    }

    /** A finding if the unit of a group that is served here is not running. */
    public Optional<Reason> outage(String group, String unit, Call call) throws HostException {
        SystemdUnit resource = new SystemdUnit(group, unit);
        return holds(resource, inspect(resource, call))
                ? Optional.empty()
                : Optional.of(ReasonCode.RESOURCE_OFFLINE
                        .warns(
                                ResourceNames.unit(unit) + " is not running; the agent restarts it",
                                "for the cause, run: journalctl -u " + ShellWord.of(unit))
                        .about(ResourceNames.unit(unit)));
    }

    @Override
    public Facts inspect(SystemdUnit resource, Call call) throws HostException {
        String unit = resource.unit();
        if (!isOurs(resource.group(), unit)) {
            return Facts.NOTHING;
        }
        if (isActive(show(unit, call))) {
            return Facts.of("running", "yes");
        }
        if (waiting(resource.group(), unit).isPresent()) {
            return Facts.of("running", "held");
        }
        return Files.exists(postponed(unit))
                ? Facts.of("running", "due").withPlannedUpdate()
                : Facts.of("running", "broken");
    }

    @Override
    public boolean holds(SystemdUnit resource, Facts facts) {
        return List.of("yes", "held").contains(facts.get("running"));
    }

    @Override
    public void apply(SystemdUnit resource, Call call) throws HostException {
        String unit = resource.unit();
        if (!isOurs(resource.group(), unit)) {
            Optional<Reason> fault = fault(resource.group(), unit, call);
            if (fault.isPresent()) {
                throw new HostException(fault.get().text() + "; " + fault.get().mend());
            }
            RunFiles.folder(dropIn(unit).resolveSibling(""), "rwxr-xr-x");
            RunFiles.write(dropIn(unit), settings(resource.group()));
        }
        exec.need(call, "systemctl", "daemon-reload");
        if (restores.holdingBack(resource.group(), unit).isPresent() && !isActive(show(unit, call))) {
            RunFiles.write(postponed(unit), "");
            return;
        }
        RunFiles.delete(postponed(unit));
        if ("failed".equals(show(unit, call).get("ActiveState"))) {
            exec.need(call, "systemctl", "reset-failed", "--", unit); // Resets systemd's start rate limit.
        }
        Exec.Output start = exec.run(call, "systemctl", "start", "--", unit);
        Map<String, String> state = show(unit, call);
        if (!isActive(state)) {
            throw new HostException("unit " + unit + " is " + state.get("ActiveState") + " after its start (result: "
                    + state.get("Result")
                    + (start.ok() ? "" : "; " + start.err().strip().replaceAll("\\s+", " "))
                    + ")" + lastLines(unit, call) + "; for its log, run: journalctl -u " + ShellWord.of(unit));
        }
    }

    /** What the unit's own processes logged, without systemd's messages about it. */
    private String lastLines(String unit, Call call) {
        try {
            exec.need(call, "journalctl", "--sync");
            String lines = ServerLogs.select(exec.need(
                    call, "journalctl", "--boot", "--quiet", "--lines=10", "--output=cat", "_SYSTEMD_UNIT=" + unit));
            return lines.isEmpty() ? "" : ": " + lines;
        } catch (HostException e) {
            return "; its log cannot be read: " + e.getMessage();
        }
    }

    @Override
    public void revert(SystemdUnit resource, Facts before, Call call) throws HostException {
        String unit = resource.unit();
        if (!before.isNothing() || !isOurs(resource.group(), unit)) {
            return;
        }
        Exec.Output stop = exec.run(call, "systemctl", "stop", "--", unit);
        if (!STOPPED.contains(show(unit, call).getOrDefault("ActiveState", ""))) {
            throw new HostException(
                    "unit " + unit + " did not stop: " + stop.err().strip());
        }
        RunFiles.delete(postponed(unit));
        RunFiles.delete(dropIn(unit));
        Path directory = dropIn(unit).resolveSibling("");
        if (RunFiles.list(directory).isEmpty()) {
            RunFiles.delete(directory);
        }
        exec.need(call, "systemctl", "daemon-reload");
    }
}
