package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Runs the kernel NFS server (NFSv3, 4.1, 4.2) for a group. In the group's network namespace the server has its own
 * exports, recovery records, host name and threads, so an NFS server of the host is not affected. nfsdcld records
 * which clients may reclaim state, in the resource's state directory. Share options use Ganesha's names, limited to
 * those with an equivalent in exports(5).
 *
 * <p>Facts: {@code running} (yes or broken), {@code shares} in the format of {@link KernelExports#text}, and {@code
 * exports} as the server reports them.
 */
public final class KernelNfsAdapter implements Adapter<NfsServer> {
    private static final int PORT = 2049;
    /** The wait before a kill. It is short because stable writes and recovery records are already on the volume. */
    private static final Duration GRACE = Duration.ofMillis(100);

    private static final String MOUNTD = "rpc.mountd";
    /** The daemons that the server needs in order to accept new clients. */
    private static final List<String> PROGRAMS = List.of("rpcbind", "nfsdcld", MOUNTD);

    /** The file with the exports that the running server last loaded. */
    private static final String LOADED = "shares.loaded";
    /** A marker file that is absent during a start or a change. */
    private static final String READY = "ready";

    /**
     * The name of the fact and of the file that hold the NFSv4 lease in seconds. Both are absent if the lease is
     * {@link #FORMER_LEASE}.
     */
    private static final String LEASE = "lease";

    /** The lease, in seconds, for plans made by version 0.1.0, which have no server settings. */
    private static final int FORMER_LEASE = 10;

    /** The name of the fact and of the marker file that exist if NFSv3 locks are enabled. */
    private static final String LOCKS = "locks";

    /** The bundled program that ends the grace period. */
    static final String RECOVERY = "nfsd-recovery";

    /** The longest time for which a hung volume may delay a stop. */
    private static final Duration LAST_RECORD = Duration.ofSeconds(1);

    /** The settings whose change needs a restart. */
    private record Startup(int lease, boolean locks) {
        static Startup of(Facts facts) {
            return new Startup(
                    facts.get(LEASE).isEmpty() ? FORMER_LEASE : Integer.parseInt(facts.get(LEASE)),
                    !facts.get(LOCKS).isEmpty());
        }

        static Startup of(NfsServer resource) throws HostException {
            return new Startup(
                    resource.settings().map(ServerSettings::nfsLease).orElse(FORMER_LEASE), NfsLocks.enabled(resource));
        }
    }

    private static String settings(int lease, int grace) {
        return """
                [exports]
                rootdir=%s
                [nfsd]
                threads=16
                lease-time=%s
                grace-time=%s
                udp=n
                [mountd]
                port=20048
                """.formatted(KernelExports.ROOT, lease, grace);
    }

    private final Exec exec;
    private final GroupServers servers;
    private final ClientAddresses addresses;

    public KernelNfsAdapter(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
        this.addresses = new ClientAddresses(exec);
    }

    @Override
    public Class<NfsServer> kind() {
        return NfsServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return PortMapper.withLacks(Tools.lacks(
                Map.of(
                        "rpc.nfsd",
                        "nfs-kernel-server",
                        "nfsdcld",
                        "nfs-kernel-server",
                        MOUNTD,
                        "nfs-kernel-server",
                        "exportfs",
                        "nfs-kernel-server",
                        "nfs-cat",
                        "libnfs-utils",
                        "nsenter",
                        "util-linux"),
                false,
                "nfsd"));
    }

    private Server server(NfsServer resource) {
        return servers.server(resource.group(), "nfs");
    }

    /** Checks the port, because the kernel keeps serving after all the daemons have exited. */
    private boolean serves(NfsServer resource, Call call) throws HostException {
        return Files.exists(GroupServers.namespace(resource.group())) && servers.listens(resource.group(), PORT, call);
    }

    @Override
    public Facts inspect(NfsServer resource, Call call) throws HostException {
        Server server = server(resource);
        Map<String, Long> programs = servers.programs(server);
        boolean serves = serves(resource, call);
        if (programs.isEmpty() && !serves) {
            return Facts.NOTHING;
        }
        String loaded = RunFiles.read(server.file(LOADED));
        Long mountd = programs.get(MOUNTD);
        if (mountd == null
                || !serves
                || loaded.isEmpty()
                || !Files.exists(server.file(READY))
                || !programs.keySet().containsAll(PROGRAMS)
                || (Files.exists(server.file(LOCKS)) && StatusMonitor.isLost(server, programs))) {
            return withStartup(server, Facts.of("running", "broken", "shares", loaded));
        }
        return withStartup(server, Facts.of("running", "yes", "shares", loaded, "exports", exports(mountd)));
    }

    private static Facts withStartup(Server server, Facts facts) throws HostException {
        Facts all = facts;
        for (String name : List.of(LEASE, LOCKS)) {
            String value = RunFiles.read(server.file(name));
            all = value.isEmpty() ? all : all.with(name, value);
        }
        return all;
    }

    /** Reads the export names from etab, which has one line for each client of an export. Skips the covers. */
    private static String exports(long mountd) throws HostException {
        return RunFiles.read(Path.of("/proc/" + mountd + "/root/var/lib/nfs/etab"))
                .lines()
                .filter(line -> !line.contains(",nohide,"))
                .map(line -> line.substring(1, Math.max(1, line.indexOf('\t'))))
                .distinct()
                .sorted()
                .collect(Collectors.joining(" "));
    }

    @Override
    public boolean holds(NfsServer resource, Facts facts) {
        try {
            KernelExports wanted = KernelExports.of(resource, addresses.current(resource));
            return facts.get("running").equals("yes")
                    && Startup.of(facts).equals(Startup.of(resource))
                    && facts.get("shares").equals(wanted.text())
                    && facts.get("exports").equals(wanted.names());
        } catch (HostException wrongResource) {
            return false;
        }
    }

    @Override
    public void apply(NfsServer resource, Call call) throws HostException {
        ShareDirectories.require(resource.shares(), resource.mounts());
        make(resource, KernelExports.of(resource, addresses.lookUp(resource, call)), Startup.of(resource), call);
    }

    @Override
    public void revert(NfsServer resource, Facts before, Call call) throws HostException {
        if (before.isNothing()) {
            stop(resource, call);
        } else {
            make(resource, KernelExports.parse(before.get("shares")), Startup.of(before), call);
        }
    }

    /** Makes the server serve these exports, by reloading it if possible and otherwise by restarting it. */
    private void make(NfsServer resource, KernelExports wanted, Startup startup, Call call) throws HostException {
        Server server = server(resource);
        List<Path> seen = ShareDirectories.visible(resource.state(), resource.mounts());
        Facts now = inspect(resource, call);
        boolean inPlace = now.get("running").equals("yes")
                && Startup.of(now).equals(startup)
                && !wanted.uncovers(KernelExports.parse(now.get("shares")))
                && servers.hiddenFrom(server, seen).isEmpty();
        if (!inPlace) {
            stop(resource, call);
            start(resource, server, wanted, startup, seen, call);
            ServerResolver.install(exec, servers, server, resource.shares(), call);
        } else if (!now.get("shares").equals(wanted.text())
                || !now.get("exports").equals(wanted.names())) {
            ServerResolver.install(exec, servers, server, resource.shares(), call);
            RunFiles.delete(server.file(READY));
            tables(server, KernelExports.parse(now.get("shares")), wanted);
            call.progress().accept("updating the NFS exports of " + server.group() + " without a restart");
            String pid = "/proc/" + servers.programs(server).get(MOUNTD) + "/ns/";
            exec.need(
                    call,
                    "nsenter",
                    "--mount=" + pid + "mnt",
                    "--net=" + pid + "net",
                    "/bin/sh",
                    script(server),
                    "change",
                    server.folder().toString());
        }
        RunFiles.write(server.file(LOADED), wanted.text());
        RunFiles.write(server.file(READY), "");
    }

    private static void tables(Server server, KernelExports from, KernelExports to) throws HostException {
        RunFiles.write(server.file("gone"), from.gone(to));
        RunFiles.write(server.file("binds"), to.binds(from));
        RunFiles.write(server.file("exports"), to.exports());
        RunFiles.write(server.file("covers"), to.covers());
    }

    private String script(Server server) throws HostException {
        return servers.script("kernel-nfs.sh", server).toString();
    }

    private void start(
            NfsServer resource, Server server, KernelExports wanted, Startup startup, List<Path> seen, Call call)
            throws HostException {
        PortMapper.require();
        RunFiles.folder(Path.of(resource.state()), "rwx------");
        Path state = Path.of(resource.state(), "nfsdcld");
        RunFiles.folder(state, "rwx------");
        tables(server, new KernelExports(List.of()), wanted);
        servers.script("own-etc.sh", server);
        Preload.unpack(server, RECOVERY);
        int grace = NfsLease.begin(Path.of(resource.state()), startup.lease);
        RunFiles.write(server.file("nfs.conf"), settings(startup.lease, grace));
        if (startup.lease != FORMER_LEASE) {
            RunFiles.write(server.file(LEASE), Integer.toString(startup.lease));
        }
        if (startup.locks) {
            RunFiles.write(server.file(LOCKS), "yes");
        }
        NfsGrace.install(servers, server);
        NfsGrace.prepare(server, Path.of(resource.state()), grace, startup.locks);
        List<String> argv = new ArrayList<>(List.of("unshare", "--uts", "/bin/sh", script(server), "start"));
        argv.addAll(List.of(server.folder().toString(), server.group(), state.toString()));
        servers.start(server, PORT, argv, seen, call);
        servers.awaitListening(server, PORT, call);
        servers.await(server, () -> "finish starting", () -> Files.exists(server.file(READY)), call);
    }

    /**
     * Stops all replies, so that the server can record exactly which clients hold state. Otherwise the next server
     * waits for more clients than necessary.
     */
    private void finishRecords(NfsServer resource, Server server, Call call) throws HostException {
        if (!Files.exists(server.file(RECOVERY)) || Files.exists(server.file("stopping")) || !serves(resource, call)) {
            return;
        }
        RunFiles.delete(server.file(READY));
        Optional<ProcessHandle> recovery = servers.process(server, RECOVERY);
        List<String> silence =
                List.of("/bin/sh", script(server), "silence", server.folder().toString());
        if (recovery.isPresent()
                && exec.run(call, GroupServers.inside(resource.group(), silence), "")
                        .ok()) {
            Poll.QUICKLY.within(call.atMost(LAST_RECORD), () -> !recovery.get().isAlive());
        }
    }

    private void stop(NfsServer resource, Call call) throws HostException {
        Server server = server(resource);
        boolean begun = Files.exists(server.folder()) || serves(resource, call);
        finishRecords(resource, server, call);
        if (Files.exists(server.file("stopping")) && serves(resource, call)) {
            // Stop the nfsd threads before nfsdcld and rpcbind, because the kernel waits uninterruptibly for answers
            // from those daemons.
            StatusMonitor.kill(servers, server);
            stopThreads(server, call);
        }
        // Stop the threads again, because a start script may have started nfsd before it was killed.
        servers.stop(server, GRACE, call);
        if (begun && Files.exists(GroupServers.namespace(resource.group()))) {
            // stopThreads() recreates the server's directory to unpack its script. Delete the directory again only once
            // nfsd has stopped.
            stopThreads(server, call);
            if (serves(resource, call)) {
                throw new HostException("nsenter reported success, but the kernel NFS server of " + resource.group()
                        + " is still running");
            }
            RunFiles.delete(server.folder());
        }
    }

    private void stopThreads(Server server, Call call) throws HostException {
        List<String> argv = List.of("unshare", "--mount", "/bin/sh", script(server), "stop");
        exec.need(call, GroupServers.inside(server.group(), argv), "");
    }
}
