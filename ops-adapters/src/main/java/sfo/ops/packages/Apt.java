package sfo.ops.packages;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;

/** Queries, installs and removes Debian packages. */
public final class Apt {
    private static final Duration QUERY = Duration.ofMinutes(1);
    private static final Duration CHANGE = Duration.ofMinutes(30);
    private static final String FORMAT =
            "${Package}\\t${db:Status-Status}\\t${Priority}\\t${Essential}\\t${Protected}\\n";
    private static final Pattern STEP = Pattern.compile("(?m)^(Inst|Remv) ([^ :\\n]+)");
    private static final List<String> INSTALL =
            List.of("install", "--no-install-recommends", "--no-upgrade", "--no-remove");
    private static final List<String> REMOVE = List.of("remove");

    /**
     * Debian's QEMU packages. Another package can provide the same commands and conflict with these, as Proxmox's
     * {@code pve-qemu-kvm} does.
     */
    private static final Set<String> QEMU_PACKAGES = Set.of("qemu-system-common", "qemu-utils", "qemu-block-extra");

    private static final Set<String> QEMU_COMMANDS = Set.of("qemu-storage-daemon", "qemu-img", "qemu-io");

    /**
     * The installed packages.
     *
     * @param base those that are essential, protected, required or important
     */
    public record Installed(Set<String> all, Set<String> base) {}

    /** What apt would do, including dependencies. {@code installs} includes upgrades. */
    public record Simulation(Set<String> installs, Set<String> removes) {}

    private final Exec exec;
    private final HostServices services;
    private final Path root;

    /** @param root the host's root directory */
    public Apt(Exec exec, Path root) {
        this.exec = exec;
        this.root = root;
        this.services = new HostServices(exec, root);
    }

    public Installed installed() throws HostException {
        Set<String> all = new TreeSet<>();
        Set<String> base = new TreeSet<>();
        for (String line : exec.need(Call.within(QUERY), "dpkg-query", "-W", "-f", FORMAT)
                .lines()
                .toList()) {
            String[] fields = line.split("\t", -1);
            if (fields.length != 5) {
                throw new HostException("dpkg-query printed an unexpected line: " + line);
            }
            if (!Set.of("not-installed", "config-files").contains(fields[1])) {
                // A half-installed package counts as missing, so that repeating an installation completes it.
                if (fields[1].equals("installed") || fields[1].startsWith("triggers-")) {
                    all.add(fields[0]);
                }
                if (Set.of("required", "important").contains(fields[2])
                        || fields[3].equals("yes")
                        || fields[4].equals("yes")) {
                    base.add(fields[0]);
                }
            }
        }
        return new Installed(all, base);
    }

    /** Returns the given packages that are not installed yet. */
    public List<String> missing(Collection<String> packages) throws HostException {
        Set<String> installed = installed().all();
        boolean otherQemu = !installed.contains("qemu-system-common")
                && QEMU_COMMANDS.stream().allMatch(this::hasCommand);
        return packages.stream()
                .filter(name -> !installed.contains(name) && !(otherQemu && QEMU_PACKAGES.contains(name)))
                .toList();
    }

    private boolean hasCommand(String name) {
        return Stream.of("usr/bin", "usr/local/bin")
                .anyMatch(
                        directory -> Files.isExecutable(root.resolve(directory).resolve(name)));
    }

    /** The installed packages that the host uses for its own servers and storage, each with the reason. */
    public Map<String, String> usedByHost(Installed installed) throws HostException {
        Map<String, String> used = new TreeMap<>(services.running(installed.all()));
        Io.TYPED.run("cannot find out which storage the host uses", () -> {
            List<String> mounts = Files.readAllLines(root.resolve("proc/mounts"), StandardCharsets.ISO_8859_1);
            Map.of("xfs", "xfsprogs", "btrfs", "btrfs-progs", "zfs", "zfsutils-linux")
                    .forEach((type, owner) -> {
                        if (mounts.stream().anyMatch(line -> line.matches("\\S+ \\S+ " + type + " .*"))) {
                            used.put(owner, "a file system of type " + type + " is mounted");
                        }
                    });
            if (hasEntry("sys/class/iscsi_session", "session")) {
                used.put("open-iscsi", "the host has an iSCSI session");
            }
            if (hasEntry("sys/block", "drbd")) {
                used.put("drbd-utils", "the host has a DRBD device");
            }
        });
        return used;
    }

    private boolean hasEntry(String directory, String prefix) throws IOException {
        if (!Files.isDirectory(root.resolve(directory))) {
            return false;
        }
        try (Stream<Path> entries = Files.list(root.resolve(directory))) {
            return entries.anyMatch(entry -> entry.getFileName().toString().startsWith(prefix));
        }
    }

    public Simulation simulateInstall(Collection<String> packages) throws HostException {
        return simulate(INSTALL, packages);
    }

    public Simulation simulateRemove(Collection<String> packages) throws HostException {
        return simulate(REMOVE, packages);
    }

    private Simulation simulate(List<String> action, Collection<String> packages) throws HostException {
        Set<String> installs = new TreeSet<>();
        Set<String> removes = new TreeSet<>();
        if (!packages.isEmpty()) {
            STEP.matcher(exec.need(Call.within(QUERY), aptGet("--simulate", action, packages), ""))
                    .results()
                    .forEach(step -> (step.group(1).equals("Inst") ? installs : removes).add(step.group(2)));
        }
        return new Simulation(installs, removes);
    }

    /**
     * Installs packages, and leaves the servers that arrive with them stopped and disabled, even if apt fails midway.
     *
     * @return the names of those servers
     */
    public List<String> install(Collection<String> packages) throws HostException {
        Set<String> before = installed().all();
        List<String> argv = unattended(INSTALL, packages);
        argv.add(1, services.blockStart(before));
        try {
            exec.need(Call.within(CHANGE), argv, "");
        } catch (HostException failed) {
            try {
                disableNewServers(before);
            } catch (HostException e) {
                throw new HostException(failed.getMessage() + "; also, " + e.getMessage(), failed);
            }
            throw failed;
        }
        return disableNewServers(before);
    }

    private List<String> disableNewServers(Set<String> before) throws HostException {
        services.unblockStart();
        Set<String> added = new TreeSet<>(installed().all());
        added.removeAll(before);
        return services.disable(added);
    }

    /** Keeps the packages' configuration files and their dependencies. */
    public void remove(Collection<String> packages) throws HostException {
        exec.need(Call.within(CHANGE), unattended(REMOVE, packages), "");
    }

    private static List<String> unattended(List<String> action, Collection<String> packages) {
        List<String> argv = new ArrayList<>(List.of("env", "DEBIAN_FRONTEND=noninteractive"));
        argv.addAll(aptGet("--yes", action, packages));
        return argv;
    }

    private static List<String> aptGet(String mode, List<String> action, Collection<String> packages) {
        List<String> argv = new ArrayList<>(List.of("apt-get", mode));
        argv.addAll(List.of("-o", "APT::Get::AutomaticRemove=false", "-o", "APT::Get::Purge=false"));
        argv.addAll(List.of("-o", "Dpkg::Options::=--force-confold"));
        argv.addAll(action);
        argv.addAll(packages);
        return argv;
    }
}
