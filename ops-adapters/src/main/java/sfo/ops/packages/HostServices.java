package sfo.ops.packages;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;

/** The host-wide servers that Debian starts when their package is installed. A group runs its own instances instead. */
final class HostServices {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String VARIABLE = "SFO_KEEP_STOPPED";

    /** A service's systemd units and its init script. */
    private record Service(String owner, String script, List<String> units) {}

    private static final List<Service> SERVICES = List.of(
            new Service("samba", "smbd", List.of("smbd.service")),
            new Service("samba", "nmbd", List.of("nmbd.service")),
            new Service("winbind", "winbind", List.of("winbind.service")),
            new Service("nfs-ganesha", "nfs-ganesha", List.of("nfs-ganesha.service")),
            new Service("nfs-kernel-server", "nfs-kernel-server", List.of("nfs-server.service")),
            new Service("rpcbind", "rpcbind", List.of("rpcbind.socket", "rpcbind.service")),
            new Service("tgt", "tgt", List.of("tgt.service")));

    /** Package scripts ask this program before they start a service; see invoke-rc.d(8). */
    private static final String POLICY = """
            #!/bin/sh
            # Written by simple-failover while it installs packages. Has no effect on other installations.
            for argument in "$@"; do
                case " ${SFO_KEEP_STOPPED:-} " in *" ${argument:-none} "*) exit 101 ;; esac
            done
            exit 0
            """;

    private final Exec exec;
    private final Path root;
    private final Path policy;

    HostServices(Exec exec, Path root) {
        this.exec = exec;
        this.root = root;
        this.policy = root.resolve("usr/sbin/policy-rc.d");
    }

    /**
     * Installs a policy-rc.d script that keeps the servers of new packages from starting. If the administrator already
     * has such a script, it is left in place, and {@link #disable} later stops any server that started.
     *
     * @return the environment entry that apt needs
     */
    String blockStart(Set<String> installed) throws HostException {
        Io.TYPED.run("cannot write " + policy, () -> {
            if (!Files.exists(policy, LinkOption.NOFOLLOW_LINKS)) {
                Files.writeString(policy, POLICY, StandardOpenOption.CREATE_NEW);
                Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
        });
        return SERVICES.stream()
                .filter(service -> !installed.contains(service.owner()))
                .flatMap(service -> Stream.concat(Stream.of(service.script()), service.units().stream()))
                .collect(Collectors.joining(" ", VARIABLE + "=", ""));
    }

    void unblockStart() throws HostException {
        Io.TYPED.run("cannot remove " + policy, () -> {
            if (Files.isRegularFile(policy, LinkOption.NOFOLLOW_LINKS)
                    && Files.readString(policy, StandardCharsets.ISO_8859_1).equals(POLICY)) {
                Files.delete(policy);
            }
        });
    }

    /** Stops and disables the servers of these packages, and returns their names. Continues after a failure. */
    List<String> disable(Set<String> packages) throws HostException {
        List<String> disabled = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (Service service : SERVICES) {
            try {
                if (packages.contains(service.owner()) && disable(service)) {
                    disabled.add(service.script());
                }
            } catch (HostException e) {
                failures.add("cannot disable the host's " + service.script() + " service: " + e.getMessage());
            }
        }
        if (!failures.isEmpty()) {
            throw new HostException(String.join("; ", failures));
        }
        return disabled;
    }

    private boolean disable(Service service) throws HostException {
        if (hasSystemd()) {
            List<String> argv = new ArrayList<>(List.of("systemctl", "disable", "--now"));
            argv.addAll(service.units());
            exec.need(Call.within(LIMIT), argv, "");
            return true;
        }
        if (!hasScript(service)) {
            return false;
        }
        exec.need(Call.within(LIMIT), "update-rc.d", service.script(), "disable");
        if (isRunning(service)) {
            exec.need(Call.within(LIMIT), "service", service.script(), "stop");
        }
        return true;
    }

    /** The given packages whose server is running on the host, each with the reason. */
    Map<String, String> running(Set<String> packages) throws HostException {
        Map<String, String> running = new TreeMap<>();
        for (Service service : SERVICES) {
            if (packages.contains(service.owner()) && isRunning(service)) {
                running.putIfAbsent(service.owner(), "the host's own " + service.script() + " service is running");
            }
        }
        return running;
    }

    private boolean isRunning(Service service) throws HostException {
        if (hasSystemd()) {
            String unit = service.units().getLast();
            return exec.run(Call.within(LIMIT), "systemctl", "is-active", "--quiet", unit)
                    .ok();
        }
        return hasScript(service)
                && exec.run(Call.within(LIMIT), "service", service.script(), "status")
                        .ok();
    }

    private boolean hasScript(Service service) {
        return Files.exists(root.resolve("etc/init.d").resolve(service.script()));
    }

    private boolean hasSystemd() {
        return Files.isDirectory(root.resolve("run/systemd/system"));
    }
}
