package sfo.ops.share.smb;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Runs a group's Samba server. Its user database and SID are stored in the resource's state directory, so users and
 * access lists are the same on every host. Users other than domain users need a Unix account of the same name on each
 * host.
 *
 * <p>Share changes are applied to the running server. Clients of a removed or changed share must reconnect; other
 * clients are not interrupted.
 *
 * <p>Facts: {@code running} (yes or broken), {@code config} as the server loaded it, and {@code served} as the server
 * reports it.
 */
public final class SmbServerAdapter implements Adapter<SmbServer> {
    private static final int PORT = 445;
    private static final Duration GRACE = Duration.ofSeconds(2);
    /** Of more shares than this all connections are closed at once, with one command: clients come back by themselves. */
    private static final int SINGLY = 20;

    private static final String CONF = "smb.conf";
    /** What the running server has loaded; differs from {@link #CONF} only while a change is under way. */
    private static final String LOADED = "smb.conf.loaded";

    private final Exec exec;
    private final GroupServers servers;
    private final SmbProbe probe;

    public SmbServerAdapter(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
        this.probe = new SmbProbe();
    }

    @Override
    public Class<SmbServer> kind() {
        return SmbServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of("smbd", "samba", "smbcontrol", "samba-common-bin", "nsenter", "util-linux"));
    }

    @Override
    public Facts inspect(SmbServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        if (servers.processes(server).isEmpty()) {
            return Facts.NOTHING;
        }
        String config = RunFiles.read(server.file(LOADED));
        if (config.isEmpty()) { // after changes that were cut off
            return Facts.of("running", "broken", "config", RunFiles.read(server.file(CONF)));
        }
        if (!isWhole(server, config)) {
            return Facts.of("running", "broken", "config", config);
        }
        Map<String, String> said = probe.known(resource.group(), resource.shares(), call);
        String served = said.entrySet().stream()
                .filter(e -> e.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .sorted()
                .collect(Collectors.joining(" "));
        return Facts.of("running", "yes", "config", config, "served", served);
    }

    /** A member of a domain lets none of its users in without winbindd. */
    private boolean isWhole(Server server, String config) throws HostException {
        return servers.listens(server, PORT)
                && (!DomainMember.isOne(config) || servers.programs(server).containsKey("winbindd"));
    }

    @Override
    public boolean holds(SmbServer resource, Facts facts) {
        Path folder = servers.server(resource.group(), "smb").folder();
        String all = resource.shares().stream().map(Share::name).sorted().collect(Collectors.joining(" "));
        try {
            return facts.get("running").equals("yes")
                    && facts.get("config").equals(SmbConf.render(resource, folder))
                    && facts.get("served").equals(all);
        } catch (HostException wrongResource) {
            return false;
        }
    }

    @Override
    public void warmUp(SmbServer resource) throws HostException {
        sections(
                SmbConf.render(resource, servers.server(resource.group(), "smb").folder()));
    }

    @Override
    public void apply(SmbServer resource, Call call) throws HostException {
        Server server = servers.server(resource.group(), "smb");
        String config = SmbConf.render(resource, server.folder());
        ShareDirectories.require(resource.shares(), resource.mounts());
        SmbConf.makeState(Path.of(resource.state()));
        if (make(server, config, seen(resource), call)) {
            List<String> silent = new ArrayList<>();
            GroupServers.Condition reloaded = () -> {
                silent.clear();
                silent.addAll(silent(resource, call));
                return silent.isEmpty();
            };
            servers.await(server, () -> "serve " + silent, reloaded, call);
        }
    }

    /** Shares that the server does not know; a reload reaches it a moment after it was told. */
    private List<String> silent(SmbServer resource, Call call) throws HostException {
        return probe.known(resource.group(), resource.shares(), call).entrySet().stream()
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
            make(server, before.get("config"), seen(resource), call);
        }
    }

    /** All volumes of the group, also those without a share yet: one that comes later costs no restart. */
    private static List<Path> seen(SmbServer resource) {
        List<Path> seen = new ArrayList<>(List.of(Path.of(resource.state())));
        resource.mounts().values().forEach(mount -> seen.add(Path.of(mount)));
        return seen;
    }

    /** The server runs with this text: changed in place if it can be (then true), started anew otherwise. */
    private boolean make(Server server, String config, List<Path> seen, Call call) throws HostException {
        String loaded = RunFiles.read(server.file(LOADED));
        String there = RunFiles.read(server.file(CONF));
        Map<String, String> was = sections(loaded);
        Map<String, String> wanted = sections(config);
        boolean inPlace = isWhole(server, loaded)
                && wanted.getOrDefault("global", "").equals(was.get("global"))
                && servers.hiddenFrom(server, seen).isEmpty();
        if (!inPlace) {
            start(server, config, seen, call);
            return false;
        }
        if (loaded.equals(config) && there.equals(config)) {
            return false;
        }
        call.progress().accept("updating the SMB shares of " + server.group() + " without a restart");
        Set<String> changed = new TreeSet<>();
        for (Map<String, String> each : List.of(was, sections(there))) {
            each.forEach((share, text) -> {
                if (!text.equals(wanted.get(share))) {
                    changed.add(share);
                }
            });
        }
        if (!there.equals(loaded)) {
            // after a change that was cut off it may have read either; if this one is, too, it is started anew
            RunFiles.delete(server.file(LOADED));
        }
        reload(server, config, changed, call);
        return true;
    }

    /** The settings whose change makes clients reconnect. */
    private static Map<String, String> sections(String config) {
        Map<String, String> sections = SmbConf.sections(config.replace(SmbConf.NO_DIRECTORY_LEASES, ""));
        sections.replaceAll((name, text) -> PreviousVersions.without(text));
        return sections;
    }

    /** @param changed shares whose clients have to connect again */
    private void reload(Server server, String config, Set<String> changed, Call call) throws HostException {
        String conf = server.file(CONF).toString();
        RunFiles.write(server.file(CONF), config);
        exec.tell(call, "smbcontrol", "-s", conf, "all", "reload-config");
        // Connections to [homes] have the names of their users.
        boolean all = changed.size() > SINGLY || changed.stream().anyMatch(SmbConf.HOMES::equalsIgnoreCase);
        for (String share : all ? Set.of("*") : changed) {
            exec.tell(call, "smbcontrol", "-s", conf, "--", "all", "close-share", share);
        }
        RunFiles.write(server.file(LOADED), config);
    }

    private void start(Server server, String config, List<Path> seen, Call call) throws HostException {
        servers.stop(server, GRACE, call);
        SmbConf.write(server, config);
        List<String> command =
                new ArrayList<>(DomainMember.isOne(config) ? DomainMember.script(servers, server, "serve") : List.of());
        boolean synced = config.contains(Preload.SYNCED);
        if (synced) {
            command.addAll(Preload.prepare(servers, server, List.of(Preload.SYNC_CHANGES)));
        }
        command.addAll(List.of("smbd", "--foreground", "--no-process-group", "--configfile=" + server.file(CONF)));
        servers.start(server, PORT, command, seen, call);
        Call rest = servers.whileBusy(server, call, wait -> servers.awaitListening(server, PORT, wait));
        if (synced) {
            Preload.requireSynced(servers, server, rest);
        }
        RunFiles.write(server.file(LOADED), config);
    }
}
