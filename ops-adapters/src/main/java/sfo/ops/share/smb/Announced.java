package sfo.ops.share.smb;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Domain;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Announces an SMB server's {@link ServerSettings#names} by mDNS, WS-Discovery, LLMNR and NetBIOS. The daemons start in
 * {@link #keep}, when the group is already served, so they cannot delay or fail a failover.
 */
public record Announced(Adapter<SmbServer> inner, GroupServers servers) implements ForwardingAdapter<SmbServer> {
    private static final Logger LOG = LoggerFactory.getLogger(Announced.class);
    /** The file with everything that the running daemons were given. */
    private static final String STARTED = "started";
    /** The time in which the daemons can withdraw names that no longer apply. */
    private static final Duration GOODBYE = Duration.ofSeconds(2);

    public static List<Lack> missingDaemons() {
        return Tools.lacks(Map.of("avahi-daemon", "avahi-daemon", "wsdd2", "wsdd2"));
    }

    private Server server(SmbServer resource) {
        return servers.server(resource.group(), "names");
    }

    @Override
    public void apply(SmbServer resource, Call call) throws HostException {
        inner.apply(resource, call);
    }

    @Override
    public void revert(SmbServer resource, Facts before, Call call) throws HostException {
        if (before.isNothing()) {
            stop(server(resource), Duration.ZERO, call);
        }
        inner.revert(resource, before, call);
    }

    private void stop(Server server, Duration grace, Call call) throws HostException {
        if (Files.exists(server.folder())) {
            servers.stop(server, grace, call);
        }
    }

    @Override
    public void keep(SmbServer resource, Call call) throws HostException {
        inner.keep(resource, call);
        List<String> names = resource.settings().map(ServerSettings::names).orElse(List.of());
        try {
            if (names.isEmpty()) {
                stop(server(resource), GOODBYE, call);
            } else {
                announce(resource, names, call);
            }
        } catch (HostException e) {
            // The shares are served all the same, and the next call tries again.
            LOG.warn("Cannot announce the name of group {}: {}", resource.group(), e.getMessage());
        }
    }

    private void announce(SmbServer resource, List<String> names, Call call) throws HostException {
        Server server = server(resource);
        String workgroup = resource.domain().map(Domain::workgroup).orElse(SmbConf.WORKGROUP);
        Map<String, String> files = new TreeMap<>(Map.of(
                "avahi.conf", avahi(names.getFirst()),
                "avahi.service", services(names.getFirst(), resource.shares()),
                "nmbd.conf", nmbd(server, names, workgroup)));
        if (RunFiles.read(server.file(STARTED)).equals(files.toString())
                && !servers.processes(server).isEmpty()) {
            return;
        }
        stop(server, GOODBYE, call);
        for (Map.Entry<String, String> file : files.entrySet()) {
            RunFiles.write(server.file(file.getKey()), file.getValue());
        }
        servers.script("own-etc.sh", server);
        UUID id = UUID.nameUUIDFromBytes((resource.group() + " " + names.getFirst()).getBytes(StandardCharsets.UTF_8));
        List<String> command = new ArrayList<>(List.of(
                "/bin/sh",
                servers.script("announce.sh", server).toString(),
                server.folder().toString(),
                id.toString().replace("-", "")));
        command.addAll(names);
        servers.start(server, command, List.of(), call);
        RunFiles.write(server.file(STARTED), files.toString());
    }

    private static String avahi(String name) {
        return """
                [server]
                host-name=%s
                enable-dbus=no
                [publish]
                publish-hinfo=no
                publish-workstation=no
                """.formatted(name);
    }

    /** The records with which macOS finds the server and its Time Machine shares. Source: avahi.service(5). */
    private static String services(String name, List<Share> shares) {
        List<Share> backups = shares.stream()
                .filter(share ->
                        share.options().getOrDefault("fruit:time machine", "").matches("(?i)yes|true|on|1"))
                .toList();
        StringBuilder out = new StringBuilder("<service-group><name>" + name + "</name>\n");
        out.append("<service><type>_smb._tcp</type><port>445</port></service>\n");
        if (!backups.isEmpty()) {
            out.append("<service><type>_adisk._tcp</type><port>9</port><txt-record>sys=adVF=0x100</txt-record>\n");
            for (int disk = 0; disk < backups.size(); disk++) {
                String escaped = backups.get(disk).name().replace("&", "&amp;").replace("<", "&lt;");
                out.append("<txt-record>dk%d=adVN=%s,adVF=0x82</txt-record>\n".formatted(disk, escaped));
            }
            out.append("</service>\n");
        }
        return out.append("</service-group>\n").toString();
    }

    private static String nmbd(Server server, List<String> names, String workgroup) {
        StringBuilder out = new StringBuilder("[global]\n");
        SmbConf.line(out, "netbios name", names.getFirst());
        SmbConf.line(out, "netbios aliases", String.join(" ", names.subList(1, names.size())));
        SmbConf.line(out, "server string", names.getFirst());
        SmbConf.line(out, "workgroup", workgroup);
        SmbConf.line(out, "local master", "no");
        SmbConf.line(out, "log file", server.file("nmbd.log"));
        for (String directory : List.of("lock directory", "state directory", "cache directory", "private dir")) {
            SmbConf.line(out, directory, "/run/nmbd");
        }
        return out.toString();
    }
}
