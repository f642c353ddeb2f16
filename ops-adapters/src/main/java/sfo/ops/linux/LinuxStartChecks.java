package sfo.ops.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.StartChecks;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.Systemd;
import sfo.ops.exec.ToolOutput;
import sfo.ops.network.Namespace;
import sfo.ops.network.Network;
import sfo.ops.server.RunFiles;
import sfo.ops.server.UnitAdapter;
import sfo.ops.server.UnitFiles;
import sfo.ops.share.nfs.NfsLocks;
import sfo.ops.volume.fs.ClaimFile;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Resource;

/** The pre-flight checks of a plan's resources. Missing tools, NICs and gateways are covered by the host's survey. */
record LinuxStartChecks(
        Exec exec,
        Settings settings,
        Network network,
        FileSystemMount mounts,
        OfflineResources offline,
        UnitAdapter units)
        implements StartChecks {
    /**
     * The free space that a start needs. Samba creates about 2 MiB of databases in the run directory, and as much on
     * the volume at its first start.
     */
    private static final long ROOM = 4 << 20;

    private static final int FILES = 100;
    private static final int DNS_PORT = 53;
    private static final int CONNECT_MILLIS = 1_500;
    /** The exit codes of a program that cannot be executed, or that lacks a library. */
    private static final Set<Integer> NOT_RUNNABLE = Set.of(126, 127);

    @Override
    public List<Reason> onHost(List<Resource> resources, Call call) throws HostException {
        List<Reason> found = new ArrayList<>(room(settings.run()));
        List<Path> volumes = new ArrayList<>();
        for (Resource resource : resources) {
            if (resource instanceof Resource.MountedVolume volume) {
                volumes.add(Path.of(volume.mountPoint()));
                mounts.foreignMount(volume)
                        .ifPresent(source -> found.add(blocked(
                                source + " is mounted at " + volume.mountPoint(),
                                "run: umount " + volume.mountPoint())));
            } else if (resource instanceof Resource.ImportedPool pool) {
                volumes.add(Path.of(pool.mountPoint()));
            } else if (resource instanceof Resource.SmbServer) {
                found.addAll(program("smbd", "--version", "samba", call));
            } else if (resource instanceof Resource.NfsServer nfs && !nfs.kernel()) {
                found.addAll(program("ganesha.nfsd", "-v", "nfs-ganesha", call));
                found.addAll(ganeshaModule());
            } else if (resource instanceof Resource.IscsiServer iscsi
                    && iscsi.portals().isEmpty()) {
                found.addAll(program("tgtd", "--version", "tgt", call));
            } else if (resource instanceof Resource.SystemdUnit unit && Systemd.isRunning()) {
                UnitFiles.missing(exec, unit.unit(), volumes, call)
                        .forEach(file -> found.add(blocked(
                                "unit " + unit.unit() + " needs " + file + ", which is missing", "restore that file")));
            }
        }
        return found;
    }

    @Override
    public List<Reason> afterStop(List<Resource> running, Call call) throws HostException {
        // The run directory needs free space whether this host becomes the replica or serves again.
        Set<Reason> found = new LinkedHashSet<>(room(settings.run()));
        for (Resource resource : running) {
            if (resource instanceof Resource.FreeAddress address) {
                network.duplicates(address, call)
                        .forEach((ip, who) -> found.add(ReasonCode.START_BLOCKED.blocks(
                                "another host also uses the failover address " + ip.getHostAddress() + ": "
                                        + String.join(", ", who),
                                "remove the address from that host")));
            } else if (resource instanceof Resource.MountedVolume volume) {
                found.addAll(claim(volume));
            } else if (resource instanceof Resource.SmbServer smb) {
                found.addAll(broken(smb));
                found.addAll(state(
                        Path.of(smb.state()),
                        !Files.exists(Path.of(smb.state(), "private/secrets.tdb")),
                        "private",
                        "state"));
                found.addAll(domain(smb, call));
            } else if (resource instanceof Resource.NfsServer nfs) {
                found.addAll(broken(nfs));
                found.addAll(state(Path.of(nfs.state()), NfsLocks.areNeeded(nfs), "v4recov", "v4old", "statd"));
            } else if (resource instanceof Resource.IscsiServer) {
                found.addAll(broken(resource));
            } else if (resource instanceof Resource.SystemdUnit unit) {
                units.outage(unit.group(), unit.unit(), call)
                        .ifPresent(outage -> found.add(ReasonCode.WOULD_GO_OFFLINE
                                .blocks(
                                        "unit " + unit.unit()
                                                + " is not running, and the whole group stays down if no appliance can start it",
                                        "repair the unit or remove it from the group")
                                .about(outage.resource())));
            }
        }
        return List.copyOf(found);
    }

    private Reason blocked(String text, String remedy) {
        String where = "on " + settings.appliance() + ", ";
        return ReasonCode.START_BLOCKED.blocks(where + text, where + remedy);
    }

    private List<Reason> room(Path directory) throws HostException {
        Path parent = directory.getParent();
        if (parent != null && !Files.exists(directory)) {
            return room(parent);
        }
        try {
            return directory.toFile().getUsableSpace() >= ROOM
                            && Native.freeFiles(directory).orElse(FILES) >= FILES
                    ? List.of()
                    : List.of(blocked(
                            directory + " is too full for the servers to start",
                            "make room for " + (ROOM >> 20) + " MiB and " + FILES + " files"));
        } catch (IOException e) {
            throw new HostException("cannot read the free space of " + directory + ": " + e.getMessage(), e);
        }
    }

    private List<Reason> program(String name, String versionOption, String debianPackage, Call call)
            throws HostException {
        if (Exec.find(name).isEmpty()) {
            return List.of(ReasonCode.ADAPTER_LACKS.blocks(
                    settings.appliance() + " lacks the command " + name, "run: apt-get install " + debianPackage));
        }
        Exec.Output output = exec.run(call, name, versionOption);
        return NOT_RUNNABLE.contains(output.exit())
                ? List.of(blocked(
                        name + " cannot run: " + ToolOutput.summary(output.err()),
                        "reinstall the package " + debianPackage + " and its libraries"))
                : List.of();
    }

    /** Checks for Ganesha's file system module, which is packaged separately. Only Debian's layout is recognised. */
    private List<Reason> ganeshaModule() throws HostException {
        boolean packaged = Files.exists(Path.of("/var/lib/dpkg/info/nfs-ganesha.list"));
        return !packaged
                        || Stream.concat(Stream.of(Path.of("/usr/lib")), RunFiles.list(Path.of("/usr/lib")).stream())
                                .anyMatch(directory -> Files.isRegularFile(directory.resolve("ganesha/libfsalvfs.so")))
                ? List.of()
                : List.of(
                        blocked("NFS-Ganesha lacks libfsalvfs.so", "run: apt-get install --reinstall nfs-ganesha-vfs"));
    }

    private List<Reason> claim(Resource.MountedVolume volume) {
        try {
            ClaimFile.read(Path.of(volume.mountPoint()));
            return List.of();
        } catch (HostException e) {
            return List.of(blocked(String.valueOf(e.getMessage()), "repair or remove that file"));
        }
    }

    /** @param grows whether the server creates files in {@code state} when it starts */
    private List<Reason> state(Path state, boolean grows, String... directories) throws HostException {
        for (String name : directories) {
            try {
                RunFiles.list(state.resolve(name));
            } catch (HostException e) {
                return List.of(blocked(
                        "the servers cannot use their state: " + e.getMessage(),
                        "restore or remove " + state.resolve(name)));
            }
        }
        return grows ? room(state) : List.of();
    }

    /**
     * Finds the shares and LUNs that would go offline if the server were restarted. They may still work now, because
     * the running server has their files open.
     */
    private List<Reason> broken(Resource server) throws HostException {
        Set<String> alreadyOffline = offline.withheld(server);
        return OfflineResources.faults(server).entrySet().stream()
                .filter(fault -> !alreadyOffline.contains(fault.getKey()))
                .map(fault -> ReasonCode.WOULD_GO_OFFLINE
                        .blocks(
                                fault.getKey() + " would go offline: " + fault.getValue(),
                                "repair it or remove it from the group")
                        .about(fault.getKey()))
                .toList();
    }

    private static List<Reason> domain(Resource.SmbServer smb, Call call) throws HostException {
        List<String> servers = smb.domain().map(Domain::nameServers).orElse(List.of());
        return servers.isEmpty()
                        || Namespace.of(smb.group())
                                .call(() -> servers.stream().anyMatch(LinuxStartChecks::servesDns), call)
                ? List.of()
                : List.of(ReasonCode.WOULD_GO_OFFLINE.blocks(
                        "no name server of the domain responds (" + String.join(", ", servers)
                                + "), so its users could not log in again",
                        "start a domain controller"));
    }

    private static boolean servesDns(String server) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(server, DNS_PORT), CONNECT_MILLIS);
            return true;
        } catch (IOException unreachable) {
            return false;
        }
    }
}
