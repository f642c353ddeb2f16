package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.ToolOutput;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ParkedServers;
import sfo.ops.server.ParkedServers.Recipe;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ServerConfig;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ServerLogs;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Runs a group's NFS-Ganesha server (NFSv3 and v4) with its own rpcbind and D-Bus. The recovery directory is the
 * resource's state directory, so clients can reclaim their NFSv4 opens and locks on any host.
 *
 * <p>Exports are changed on the running server: the whole file is rendered and reloaded, and unchanged exports are not
 * affected. Share options use Ganesha's names. {@code Squash} defaults to {@code Root_Squash}, and {@code guest} has
 * no effect on NFS.
 *
 * <p>Facts: {@code running} (yes or broken), {@code config} and {@code options} as the server loaded them, and {@code exports} as the server
 * reports them.
 */
public final class NfsServerAdapter implements Adapter<NfsServer> {
    private static final int PORT = 2049;
    /**
     * The wait before a kill. It is short because stable writes and recovery records are already on the volume, and
     * clients resend unstable writes when they see the next server's write verifier.
     */
    private static final Duration GRACE = Duration.ofMillis(100);

    /** The server counts as broken after this time without a reply. The health probes use the same timeout. */
    private static final Duration LONGEST_REPLY = Duration.ofSeconds(6);

    private static final String CONF = "ganesha.conf";
    /**
     * The configuration that the running server has loaded; differs from {@link #CONF} only while a change is under
     * way.
     */
    private static final String LOADED = "ganesha.conf.loaded";

    private static final Pattern EXPORT = Pattern.compile("uint16 (\\d+)\\s+string \"([^\"]*)\"");

    private final Exec exec;
    private final GroupServers servers;
    private final ParkedServers parked;
    private final ClientAddresses addresses;

    public NfsServerAdapter(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
        this.parked = new ParkedServers(servers);
        this.addresses = new ClientAddresses(exec);
    }

    @Override
    public Class<NfsServer> kind() {
        return NfsServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return PortMapper.withLacks(Tools.lacks(Map.of(
                "ganesha.nfsd", "nfs-ganesha nfs-ganesha-vfs",
                "dbus-daemon", "dbus-daemon",
                "dbus-send", "dbus-bin",
                "nfs-cat", "libnfs-utils",
                "nsenter", "util-linux",
                "kill", "procps",
                "chattr", "e2fsprogs")));
    }

    @Override
    public Facts inspect(NfsServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "nfs");
        if (servers.processes(server).isEmpty()) {
            return Facts.NOTHING;
        }
        ServerConfig config = ServerConfig.of(server, RunFiles.read(server.file(LOADED)));
        Exec.Output exports = showExports(server, call);
        if (config.text().isEmpty()) { // A change was interrupted.
            return ServerConfig.of(server, readConfig(server)).facts().with("running", "broken");
        }
        if (!exports.ok() || !servers.listens(server, PORT) || lostMonitor(server, config.text())) {
            return config.facts().with("running", "broken");
        }
        return config.facts().with("running", "yes").with("exports", exports(exports.out()));
    }

    private static String readConfig(Server server) throws HostException {
        return NfsGlobals.withoutStartOptions(RunFiles.read(server.file(CONF)));
    }

    private boolean lostMonitor(Server server, String config) throws HostException {
        return NfsGlobals.enablesLocks(config) && StatusMonitor.isLost(server, servers.programs(server));
    }

    /** Stops Ganesha before its helper daemons, because it may need them to finish its last requests. */
    private void finishRequests(Server server, Call call) throws HostException {
        if (Files.exists(server.file(LOADED)) && Preload.GANESHA_RECOVERY.isLoadedIn(servers, server)) {
            servers.process(server, "ganesha.nfsd").ifPresent(ProcessHandle::destroy);
            Poll.QUICKLY.within(call.atMost(Duration.ofSeconds(1)), () -> !servers.listens(server, PORT));
            // Delete the log, or GroupServers.stop would report this exit as a crash.
            RunFiles.delete(server.file("output.log"));
        }
    }

    private void stop(Server server, Call call) throws HostException {
        if (NfsGlobals.enablesLocks(readConfig(server))) {
            StatusMonitor.kill(servers, server);
        }
        servers.stop(server, GRACE, call);
    }

    @Override
    public boolean holds(NfsServer resource, Facts facts) {
        try {
            return facts.get("running").equals("yes")
                    && new NfsConf.Rendered(ServerConfig.of(facts), facts.get("exports"))
                            .equals(NfsConf.rendered(resource, addresses.current(resource)));
        } catch (HostException wrongResource) {
            return false;
        }
    }

    @Override
    public void warmUp(NfsServer resource) throws HostException {
        ServerConfig.of(NfsConf.rendered(resource, Map.of()).config().facts());
    }

    @Override
    public void prepare(NfsServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "nfs");
        Libraries libraries = Libraries.of(resource.settings(), resource.shares());
        boolean locks = NfsLocks.enabled(resource);
        parked.park(server, recipe(resource, libraries, locks), () -> install(server, libraries, locks), call);
    }

    @Override
    public void discard(NfsServer resource, Call call) throws HostException {
        parked.discard(servers.server(resource.group(), "nfs"), call);
    }

    private static Recipe recipe(NfsServer resource, Libraries libraries, boolean locks) {
        return new Recipe(
                List.of(libraries, locks),
                ShareDirectories.visible(resource.state(), resource.mounts()),
                Stream.of("ganesha.nfsd", "rpcbind", "dbus-daemon", StatusMonitor.PROGRAM)
                        .flatMap(program -> Exec.find(program).stream())
                        .toList(),
                List.of("rpcbind", "dbus-daemon"));
    }

    /** Writes the files that need no volume, and returns the server's command. */
    private List<String> install(Server server, Libraries wanted, boolean locks) throws HostException {
        RunFiles.write(server.file("dbus.conf"), bus(server));
        NfsGrace.install(servers, server);
        // Even an unmodified server gets this library, because it decides what clients may read.
        List<Preload> libraries = new ArrayList<>(List.of(Preload.GANESHA_ACCESS));
        if (wanted != Libraries.UNMODIFIED) {
            libraries.addAll(List.of(Preload.GANESHA_RECOVERY, Preload.SHOW_QUOTAS));
        }
        if (wanted == Libraries.SYNCED) {
            libraries.add(Preload.SYNC_CHANGES);
        }
        Preload.prepare(servers, server, libraries);
        String script = servers.script("nfs-server.sh", server).toString();
        String folder = server.folder().toString();
        return locks ? List.of("/bin/sh", script, folder, "locks") : List.of("/bin/sh", script, folder);
    }

    @Override
    public void apply(NfsServer resource, Call call) throws HostException {
        ShareDirectories.require(resource.shares(), resource.mounts());
        NfsConf.Rendered rendered = NfsConf.rendered(resource, addresses.lookUp(resource, call));
        RunFiles.folder(Path.of(resource.state()), "rwx------");
        make(resource, rendered.config(), rendered.exports(), call);
    }

    /**
     * Makes directory updates synchronous. Ganesha stores client records as directories and does not flush them, so a
     * power cut could lose the newest.
     */
    private void durable(Path state, Call call) throws HostException {
        Exec.Output durable = exec.run(call, "chattr", "+D", state.toString());
        if (!durable.ok()) {
            call.progress()
                    .accept("cannot enable synchronous directory updates on " + state + ": "
                            + ToolOutput.summary(durable.err()));
        }
    }

    @Override
    public void revert(NfsServer resource, Facts before, Call call) throws HostException {
        if (before.isNothing()) {
            stop(servers.server(resource.group(), "nfs"), call);
        } else {
            make(resource, ServerConfig.of(before), before.get("exports"), call);
        }
    }

    /** Makes the server use this configuration, by reloading it if possible and otherwise by restarting it. */
    private void make(NfsServer resource, ServerConfig wanted, String exports, Call call) throws HostException {
        Server server = servers.server(resource.group(), "nfs");
        List<Path> seen = ShareDirectories.visible(resource.state(), resource.mounts());
        ServerConfig current = ServerConfig.of(server, RunFiles.read(server.file(LOADED)));
        String loaded = current.text();
        String config = wanted.text();
        String there = ServerConfig.of(server, readConfig(server)).text();
        String unmoved = NfsConf.withoutMovedExports(loaded, config);
        boolean inPlace = servers.listens(server, PORT)
                && global(loaded).equals(global(config))
                && NfsConf.isReloadable(loaded, unmoved)
                && NfsConf.isReloadable(unmoved, config)
                && !lostMonitor(server, config)
                && !current.needsRestartFor(wanted)
                && showExports(server, call).ok()
                && servers.hiddenFrom(server, seen).isEmpty();
        current.prepareFor(wanted, exec, server, resource.mounts().values(), call);
        Call rest = call;
        if (!inPlace) {
            rest = start(resource, server, wanted, call);
            ServerResolver.install(exec, servers, server, resource.shares(), rest);
        } else if (!current.equals(wanted) || !there.equals(config)) {
            if (!there.equals(loaded) || !unmoved.equals(loaded)) {
                // Delete the record of the loaded configuration, because it cannot be trusted during this change. If
                // the reload is interrupted, the missing record forces a restart.
                RunFiles.delete(server.file(LOADED));
            }
            call.progress().accept("updating the NFS exports of " + server.group() + " without a restart");
            ServerResolver.install(exec, servers, server, resource.shares(), call);
            HiddenDirectories.markShown(server, resource);
            rest = reload(server, config, unmoved.equals(loaded) ? call : reload(server, unmoved, call));
        }
        awaitExports(server, exports, rest);
        wanted.installOptions(server);
        RunFiles.write(server.file(LOADED), config);
    }

    private void awaitExports(Server server, String exports, Call call) throws HostException {
        AtomicReference<String> served = new AtomicReference<>("");
        AtomicBoolean answered = new AtomicBoolean();
        Supplier<String> goal = () -> "serve '" + exports + "' (currently serving '" + served + "')";
        // Extend the wait only until Ganesha answers, which it does once it has read all its exports. After that, its
        // activity comes from our queries and does not indicate progress.
        GroupServers.Wait complete = wait -> servers.await(
                server,
                goal,
                () -> {
                    Exec.Output reply = showExports(server, wait);
                    answered.set(reply.ok());
                    served.set(exports(reply.out()));
                    return exports.isEmpty() || exports.equals(served.get());
                },
                wait);
        servers.whileBusy(server, call, wait -> {
            if (answered.get()) {
                throw new HostException("timed out while waiting for the NFS server to " + goal.get());
            }
            complete.run(wait);
        });
    }

    /**
     * Writes and reloads ganesha.conf. The file must list every export, because a reload drops any export that was
     * added over D-Bus.
     */
    private Call reload(Server server, String config, Call call) throws HostException {
        Path log = server.file("ganesha.log");
        String mark = ServerLogs.mark(log);
        RunFiles.write(server.file(CONF), config);
        for (ProcessHandle process : servers.processes(server)) {
            if (ProcFs.name(Path.of("/proc/" + process.pid())).startsWith("ganesha")) {
                exec.tell(call, "kill", "-HUP", Long.toString(process.pid()));
            }
        }
        Poll.Condition reloaded = () -> {
            String news = ServerLogs.since(mark, log);
            boolean complete = news.contains("Reread exports complete");
            if (!complete && news.contains("Error while parsing")) {
                throw new HostException("the NFS server of " + server.group() + " rejected the export configuration: "
                        + ToolOutput.summary(news));
            }
            return complete;
        };
        return servers.whileBusy(
                server, call, wait -> servers.await(server, () -> "reload its exports", reloaded, wait));
    }

    private Call start(NfsServer resource, Server server, ServerConfig wanted, Call call) throws HostException {
        String config = wanted.text();
        PortMapper.require();
        Libraries libraries = wanted.options().libraries();
        boolean locks = NfsGlobals.enablesLocks(config);
        Recipe recipe = recipe(resource, libraries, locks);
        finishRequests(server, call);
        parked.clear(server, recipe, call, wait -> stop(server, wait));
        RunFiles.write(server.file(CONF), config);
        wanted.installOptions(server);
        Path state = Path.of(resource.state());
        int lease = NfsGlobals.lease(wanted);
        int grace = NfsLease.begin(state, lease);
        NfsGrace.prepare(server, state, grace, locks);
        RunFiles.write(server.file(NfsGlobals.V4_FILE), NfsGlobals.v4(resource, lease, grace));
        boolean synced = libraries == Libraries.SYNCED;
        HiddenDirectories.markShown(server, resource);
        parked.start(server, PORT, install(server, libraries, locks), recipe, call);
        if (!synced) {
            durable(state, call);
        }
        Call rest = servers.whileBusy(server, call, wait -> servers.awaitListening(server, PORT, wait));
        if (synced) {
            Preload.requireSynced(servers, server, rest);
        }
        return rest;
    }

    private Exec.Output showExports(Server server, Call call) throws HostException {
        Exec.Output reply = exec.run(call, dbusSend(server, "ExportMgr", "exportmgr.ShowExports", call), "");
        if (reply.ok() && !reply.out().startsWith("method return")) {
            throw new HostException("dbus-send printed no reply from the NFS server of " + server.group() + ": "
                    + reply.out().strip());
        }
        return reply;
    }

    /** The command that calls a method of Ganesha over its private D-Bus. */
    static List<String> dbusSend(Server server, String object, String method, Call call) {
        long millis = Math.clamp(call.left().toMillis() / 2, 1, LONGEST_REPLY.toMillis());
        return List.of(
                "dbus-send",
                "--bus=unix:path=" + server.file("dbus.sock"),
                "--print-reply",
                "--reply-timeout=" + millis,
                "--dest=org.ganesha.nfsd",
                "/org/ganesha/nfsd/" + object,
                "org.ganesha.nfsd." + method);
    }

    /** Parses the sorted export IDs and pseudo paths, without Ganesha's own root export. */
    static String exports(String reply) {
        return EXPORT.matcher(reply)
                .results()
                .filter(export -> !export.group(1).equals("0"))
                .map(export -> export.group(1) + export.group(2))
                .distinct()
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private static String global(String config) {
        int exports = config.indexOf("EXPORT {");
        return exports < 0 ? config : config.substring(0, exports);
    }

    /** The configuration of a D-Bus that only root can use, enforced by both its policy and its socket's directory. */
    private static String bus(Server server) {
        return """
                <!DOCTYPE busconfig PUBLIC "-//freedesktop//DTD D-Bus Bus Configuration 1.0//EN"
                 "http://www.freedesktop.org/standards/dbus/1.0/busconfig.dtd">
                <busconfig>
                  <type>custom</type>
                  <listen>unix:path=%s</listen>
                  <auth>EXTERNAL</auth>
                  <policy context="default">
                    <deny own="*"/>
                    <deny send_type="method_call"/>
                  </policy>
                  <policy user="root">
                    <allow own="*"/>
                    <allow send_type="method_call"/>
                    <allow send_destination="*"/>
                    <allow receive_sender="*"/>
                  </policy>
                </busconfig>
                """.formatted(server.file("dbus.sock"));
    }
}
