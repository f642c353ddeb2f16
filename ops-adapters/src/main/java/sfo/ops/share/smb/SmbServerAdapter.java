package sfo.ops.share.smb;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ParkedServers;
import sfo.ops.server.ParkedServers.Recipe;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ServerConfig;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Runs a group's Samba server. Its user database and SID are stored in the resource's state directory, so users and
 * access lists are the same on every host. Users other than domain users need a Unix account of the same name on each
 * host.
 *
 * <p>Share changes are applied to the running server. Only the clients whose access has changed must reconnect.
 *
 * <p>Facts: {@code running} (yes or broken), {@code config} and {@code options} as the server loaded them, and {@code served} as the server
 * reports it.
 */
public final class SmbServerAdapter implements Adapter<SmbServer> {
    static final int PORT = 445;
    private static final Duration GRACE = Duration.ofSeconds(2);

    private static final String CONF = "smb.conf";
    /**
     * The configuration that the running server has loaded; differs from {@link #CONF} only while a change is under
     * way.
     */
    static final String LOADED = "smb.conf.loaded";

    private final Exec exec;
    private final GroupServers servers;
    private final ParkedServers parked;
    private final SmbClients clients;

    public SmbServerAdapter(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
        this.parked = new ParkedServers(servers);
        this.clients = new SmbClients(exec, servers);
    }

    @Override
    public Class<SmbServer> kind() {
        return SmbServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of(
                "smbd",
                "samba",
                "smbstatus",
                "samba",
                "net",
                "samba-common-bin",
                "smbcontrol",
                "samba-common-bin",
                "nsenter",
                "util-linux"));
    }

    @Override
    public Facts inspect(SmbServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        if (servers.processes(server).isEmpty()) {
            return Facts.NOTHING;
        }
        ServerConfig config = ServerConfig.of(server, RunFiles.read(server.file(LOADED)));
        if (config.text().isEmpty()) { // A change was interrupted.
            return written(server).facts().with("running", "broken");
        }
        if (!isFullyRunning(server, config.text())) {
            return config.facts().with("running", "broken");
        }
        Map<String, String> said = SmbProbe.known(resource.group(), resource.shares(), call);
        String served = said.entrySet().stream()
                .filter(e -> e.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .sorted()
                .collect(Collectors.joining(" "));
        return config.facts().with("running", "yes").with("served", served);
    }

    private static ServerConfig written(Server server) throws HostException {
        return ServerConfig.of(server, ConfChange.withoutResets(RunFiles.read(server.file(CONF))));
    }

    /** Whether the server listens and, in a domain, has the winbindd that logins need. */
    private boolean isFullyRunning(Server server, String config) throws HostException {
        return servers.listens(server, PORT)
                && (!DomainMember.isOne(config) || servers.programs(server).containsKey("winbindd"));
    }

    @Override
    public boolean holds(SmbServer resource, Facts facts) {
        Path folder = servers.server(resource.group(), "smb").folder();
        String all = resource.shares().stream().map(Share::name).sorted().collect(Collectors.joining(" "));
        try {
            if (!facts.get("running").equals("yes")) {
                return false;
            }
            ServerConfig loaded = ServerConfig.of(facts);
            ServerConfig wanted = SmbConf.config(resource, folder);
            return loaded.options().equals(wanted.options())
                    && SmbConf.withoutConnectionSettings(loaded.text())
                            .equals(SmbConf.withoutConnectionSettings(wanted.text()))
                    && facts.get("served").equals(all);
        } catch (HostException wrongResource) {
            return false;
        }
    }

    @Override
    public void warmUp(SmbServer resource) throws HostException {
        Facts facts = SmbConf.config(
                        resource, servers.server(resource.group(), "smb").folder())
                .facts();
        SmbConf.sections(ServerConfig.of(facts).text());
    }

    /** The scripts for a domain and for persistent handles need the volume from their start, so they are not parked. */
    @Override
    public void prepare(SmbServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        if (resource.domain().isPresent() || PersistentHandles.areUsedFor(resource.shares())) {
            parked.discard(server, call);
            return;
        }
        Libraries libraries = Libraries.of(resource.settings(), resource.shares());
        parked.park(server, recipe(resource, libraries, ""), () -> install(server, libraries, "", resource), call);
    }

    @Override
    public void discard(SmbServer resource, Call call) throws HostException {
        parked.discard(servers.server(resource.group(), "smb"), call);
    }

    private static Recipe recipe(SmbServer resource, Libraries libraries, String config) {
        return new Recipe(
                List.of(libraries, DomainMember.isOne(config), config.contains(PersistentHandles.GLOBAL)),
                ShareDirectories.visible(resource.state(), resource.mounts()),
                InstalledModules.directories(false).stream().map(Path::of).toList());
    }

    @Override
    public void apply(SmbServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        ServerConfig config = SmbConf.config(resource, server.folder());
        ShareDirectories.require(resource.shares(), resource.mounts());
        SmbConf.makeState(Path.of(resource.state()));
        AuditLog.createDirectory(resource.state());
        if (make(server, config, resource, call)) {
            List<String> silent = new ArrayList<>();
            Poll.Condition reloaded = () -> {
                silent.clear();
                silent.addAll(silent(resource, call));
                return silent.isEmpty();
            };
            servers.await(server, () -> "serve " + silent, reloaded, call);
        }
    }

    /** The shares that the server does not serve yet. A reload takes a moment. */
    private List<String> silent(SmbServer resource, Call call) throws HostException {
        return SmbProbe.known(resource.group(), resource.shares(), call).entrySet().stream()
                .filter(e -> !e.getValue().isEmpty())
                .map(e -> e.getKey() + ": " + e.getValue())
                .toList();
    }

    @Override
    public void revert(SmbServer resource, Facts before, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        if (before.isNothing()) {
            servers.stop(server, GRACE, call);
        } else {
            make(server, ServerConfig.of(before), resource, call);
        }
    }

    /** Makes the server use this configuration. Returns true after a reload, and false if it had to be started. */
    private boolean make(Server server, ServerConfig wanted, SmbServer resource, Call call) throws HostException {
        ServerConfig current = ServerConfig.of(server, RunFiles.read(server.file(LOADED)));
        String loaded = current.text();
        String config = wanted.text();
        String there = written(server).text();
        ConfChange change = new ConfChange(loaded, config);
        boolean running = isFullyRunning(server, loaded);
        current.prepareFor(wanted, exec, server, resource.mounts().values(), call);
        if (!running
                || current.needsRestartFor(wanted)
                || change.needsRestart()
                || !servers.hiddenFrom(server, ShareDirectories.visible(resource.state(), resource.mounts()))
                        .isEmpty()) {
            if (running) {
                clients.drain(server.group(), () -> false, call);
            }
            start(server, wanted, resource, call);
            return false;
        }
        if (current.equals(wanted) && there.equals(config)) {
            wanted.installOptions(server);
            return false;
        }
        call.progress().accept("updating the SMB shares of " + server.group() + " without a restart");
        if (!there.equals(loaded)) {
            // Delete the record, because the loaded configuration is unknown after an interrupted change. If this
            // reload is interrupted too, the missing record forces a restart.
            RunFiles.delete(server.file(LOADED));
        }
        if (config.contains(PersistentHandles.GLOBAL)) {
            exec.need(call, inView(server, PersistentHandles.prepareMtab(servers, server, resource)), "");
        }
        exec.need(call, inView(server, prepareView(server, config, resource)), "");
        GuardedShares.update(server, config, resource.mounts().values());
        installUserFolders(server, config);
        Path conf = server.file(CONF);
        RunFiles.write(conf, ConfChange.withResets(config, RunFiles.read(conf)));
        exec.tell(call, "smbcontrol", "-s", conf.toString(), "all", "reload-config");
        if (GuestOwner.isNeeded(config) && !GuestOwner.isNeeded(loaded)) {
            GuestOwner.map(exec, server, call);
            endShareListers(server, call);
        }
        disconnectAffected(server, change, call);
        if (!there.equals(loaded)) {
            disconnectAffected(server, new ConfChange(there, config), call);
        }
        wanted.installOptions(server);
        RunFiles.write(server.file(LOADED), config);
        return true;
    }

    /** Ends the helpers that list the shares, because they would go on refusing guests. Samba starts them on demand. */
    private void endShareListers(Server server, Call call) throws HostException {
        List<ProcessHandle> helpers = servers.processes(server).stream()
                .filter(process -> process.info().command().orElse("").contains("/rpcd_classic"))
                .toList();
        helpers.forEach(ProcessHandle::destroyForcibly);
        Poll.QUICKLY.until(
                call, "ending Samba's rpcd_classic", () -> helpers.stream().noneMatch(ProcessHandle::isAlive));
    }

    private void disconnectAffected(Server server, ConfChange change, Call call) throws HostException {
        if (!change.altersShares()) {
            return;
        }
        List<SmbClients.Session> sessions = clients.sessions(server, call);
        Map<Long, SmbAccount> accounts = clients.accounts(server, sessions, call);
        List<Long> affected = sessions.stream()
                .filter(session -> change.affects(session, Optional.ofNullable(accounts.get(session.uid()))))
                .map(SmbClients.Session::pid)
                .toList();
        for (String share : change.noLongerContinuous()) {
            // Close the share, because handles that can no longer be reclaimed would block their files until they
            // expire.
            if (sessions.stream().anyMatch(session -> session.shares().contains(share))) {
                exec.tell(call, "smbcontrol", "-s", server.file(CONF).toString(), "--", "all", "close-share", share);
            }
        }
        clients.revoke(
                server,
                sessions.stream()
                        .filter(session -> change.restricts(session, Optional.ofNullable(accounts.get(session.uid()))))
                        .map(SmbClients.Session::pid)
                        .toList(),
                call);
        clients.disconnect(server, affected, call);
    }

    private void start(Server server, ServerConfig wanted, SmbServer resource, Call call) throws HostException {
        String config = wanted.text();
        Recipe recipe = recipe(resource, wanted.options().libraries(), config);
        parked.clear(server, recipe, call, wait -> servers.stop(server, GRACE, wait));
        SmbConf.write(server, config);
        installUserFolders(server, config);
        wanted.installOptions(server);
        if (config.contains(PersistentHandles.GLOBAL)) {
            PersistentHandles.linkDatabases(server, resource);
        } else {
            PersistentHandles.discard(resource);
        }
        List<String> command = install(server, wanted.options().libraries(), config, resource);
        GuardedShares.install(server, config, resource.mounts().values());
        parked.start(server, PORT, command, recipe, call);
        Call rest = servers.whileBusy(server, call, wait -> servers.awaitListening(server, PORT, wait));
        if (wanted.options().libraries() == Libraries.SYNCED) {
            Preload.requireSynced(servers, server, rest);
        }
        GuardedShares.verify(servers, server, config, resource.mounts().values());
        if (GuestOwner.isNeeded(config)) {
            GuestOwner.map(exec, server, rest);
        }
        RunFiles.write(server.file(LOADED), config);
    }

    /**
     * Writes the server's scripts and libraries, and returns its command.
     *
     * @param config empty for a server without a domain or persistent handles
     */
    private List<String> install(Server server, Libraries wanted, String config, SmbServer resource)
            throws HostException {
        List<Preload> libraries = new ArrayList<>(List.of(
                Preload.DRAIN_CLIENTS,
                Preload.LINUX_HANDLES,
                Preload.WHOLE_LISTINGS,
                Preload.GUARD_SHARES,
                Preload.KEEP_DELETED,
                Preload.SHOW_QUOTAS));
        List<String> command = prepareView(server, config, resource);
        if (DomainMember.isOne(config)) {
            command.addAll(DomainMember.script(servers, server, "serve"));
            libraries.add(Preload.ABSENT_CONTROLLER);
        }
        if (config.contains(PersistentHandles.GLOBAL)) {
            command.addAll(PersistentHandles.prepareMtab(servers, server, resource));
        }
        if (wanted == Libraries.SYNCED) {
            libraries.add(Preload.SYNC_CHANGES);
        }
        command.addAll(Preload.prepare(servers, server, wanted == Libraries.UNMODIFIED ? List.of() : libraries));
        command.addAll(List.of("smbd", "--foreground", "--no-process-group", "--configfile=" + server.file(CONF)));
        command.add(GuestOwner.KEEP_MAPPING);
        return command;
    }

    /**
     * The command that links the audit log, and keeps a package update from replacing the server's modules. The caller
     * may append another command to run afterwards.
     */
    private List<String> prepareView(Server server, String config, SmbServer resource) throws HostException {
        List<String> command = new ArrayList<>(AuditLog.link(resource.state()));
        command.addAll(
                List.of("/bin/sh", servers.script("pin-modules.sh", server).toString()));
        command.addAll(InstalledModules.directories(DomainMember.isOne(config)));
        command.add("--");
        return command;
    }

    private void installUserFolders(Server server, String config) throws HostException {
        if (config.contains(UserFolders.SCRIPT)) {
            servers.script(UserFolders.SCRIPT, server);
        }
    }

    /** Wraps a command to run in the mount namespace of the running server. */
    static List<String> inView(Server server, List<String> command) throws HostException {
        String main = RunFiles.read(server.file("pid/smbd.pid")).strip();
        return Stream.concat(Stream.of("nsenter", "--mount", "--target", main), command.stream())
                .toList();
    }
}
