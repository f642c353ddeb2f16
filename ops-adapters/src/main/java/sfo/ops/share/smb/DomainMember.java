package sfo.ops.share.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Architecture;
import sfo.ops.exec.Exec;
import sfo.ops.exec.SecretFile;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Domain;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Makes a group's Samba server a member of an Active Directory domain. The server has its own winbindd and name
 * servers, so the appliance need not be a domain member and may belong to another domain.
 */
public record DomainMember(Exec exec, GroupServers servers) {
    /** The smb.conf key from which domain-member.sh reads the name servers. */
    private static final String NAME_SERVERS = "sfo:name servers";
    /**
     * The global, domain local and universal security groups. Distribution groups and a controller's
     * built-in groups give their members no rights on a member server.
     */
    private static final String SECURITY_GROUP =
            "(|(groupType=-2147483646)(groupType=-2147483644)(groupType=-2147483640))";

    public static List<Lack> lacks() {
        List<Lack> lacks = Tools.lacks(Map.of("winbindd", "winbind", "net", "samba-common-bin"));
        if (Architecture.libraryPaths("libnss_winbind.so.2").stream().noneMatch(Files::exists)) {
            lacks.add(Lack.install("the library libnss_winbind.so.2", "libnss-winbind"));
        }
        return lacks;
    }

    /** The settings for [global]. Sources: smb.conf(5), idmap_rid(8). */
    static Map<String, String> settings(Domain domain) {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("workgroup", domain.workgroup());
        all.put("server role", "member server");
        all.put("security", "ads");
        all.put("realm", domain.realm());
        all.put(NAME_SERVERS, String.join(" ", domain.nameServers()));
        // This domain's IDs are derived from SIDs. IDs for other domains are allocated and stored on the volume.
        all.put("idmap config " + domain.workgroup() + " : backend", "rid");
        all.put("idmap config " + domain.workgroup() + " : range", "10000000-99999999");
        all.put("idmap config * : range", "9000000-9999999");
        // Never rotate the password, because an outdated replica would have the previous one.
        all.put("machine password timeout", "0");
        // Retry quickly: winbindd starts before the interface opens, so its first attempt finds no domain controller.
        all.put("winbind reconnect delay", "1");
        return all;
    }

    /** Whether the smb.conf is that of a domain member. */
    static boolean isOne(String config) {
        return config.lines().anyMatch(line -> line.strip().startsWith(NAME_SERVERS));
    }

    /** The command line of domain-member.sh, for a server whose smb.conf has been written. */
    static List<String> script(GroupServers servers, Server server, String verb) throws HostException {
        servers.script("own-etc.sh", server);
        return List.of(
                "/bin/sh",
                servers.script("domain-member.sh", server).toString(),
                verb,
                server.folder().toString());
    }

    /** See {@link sfo.ops.api.Host#join}. Synchronized because joins share a directory. */
    public synchronized String join(Requests.Join join, Path state, Call call) throws HostException {
        List<String> password = SecretFile.lines(Path.of(join.password()));
        if (password.size() != 1 || password.get(0).isEmpty()) {
            throw new HostException(join.password() + ": expected one line containing the password of " + join.user());
        }
        Server server = servers.server(join.group(), "join");
        SmbServer member =
                new SmbServer(join.group(), List.of(), Map.of(), state.toString(), Optional.of(join.domain()));
        try {
            SmbConf.makeState(state);
            SmbConf.write(server, SmbConf.render(member, server.folder()));
            List<String> argv = new ArrayList<>(script(servers, server, "join"));
            argv.add(join.user());
            Exec.Output output = exec.run(call, servers.inView(server, argv, List.of(state)), password.get(0) + "\n");
            String said = (output.out() + output.err()).strip().replaceAll("\\s+", " ");
            if (!output.ok() || !said.contains("Joined '")) {
                throw new HostException("net ads join failed as user " + join.user() + " with name servers "
                        + String.join(", ", join.domain().nameServers()) + ": " + said);
            }
            exec.need(call, "sync", "--file-system", state.toString());
            return "group " + join.group() + " joined domain " + join.domain().realm() + " as "
                    + SmbConf.netbiosName(join.group())
                    + (said.contains("DNS update failed")
                            ? "; the DNS update failed, so add this name to DNS manually"
                            : "");
        } finally {
            RunFiles.delete(server.folder());
        }
    }

    /** See {@link sfo.ops.api.Host#domainAccounts}. Asks a domain controller, because no server may be running yet. */
    public synchronized Set<String> existing(String group, Domain domain, Path state, Set<String> names, Call call)
            throws HostException {
        Server server = servers.server(group, "join");
        SmbServer member = new SmbServer(group, List.of(), Map.of(), state.toString(), Optional.of(domain));
        try {
            SmbConf.write(server, SmbConf.render(member, server.folder()));
            Set<String> found = new HashSet<>();
            for (String name : names) {
                String[] parts = name.replaceFirst("^@", "").split("\\\\", 2);
                if (!parts[0].equalsIgnoreCase(domain.workgroup())) {
                    continue;
                }
                List<String> argv = new ArrayList<>(script(servers, server, "search"));
                argv.add("(&%s(sAMAccountName=%s))"
                        .formatted(
                                name.startsWith("@") ? SECURITY_GROUP : "(objectClass=user)",
                                parts[1].replace("(", "\\28").replace(")", "\\29")));
                if (exec.need(call, servers.inView(server, argv, List.of(state)), "")
                        .contains("sAMAccountName:")) {
                    found.add(name);
                }
            }
            return found;
        } finally {
            RunFiles.delete(server.folder());
        }
    }
}
