package sfo.ops.share.smb;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.control.OpenFile;

/** Lists and closes the files that the clients of a group's Samba server have open. */
public final class SmbOpenFiles {
    /** @param pid the process that serves the client's connection */
    private record Held(long pid, OpenFile file) {}

    private final SmbClients clients;
    private final GroupServers servers;
    private final Server server;
    private final Map<String, String> mounts;

    /** @param mounts the mount points, by volume name */
    public SmbOpenFiles(Exec exec, GroupServers servers, String group, Map<String, String> mounts) {
        this.clients = new SmbClients(exec, servers);
        this.servers = servers;
        this.server = servers.server(group, "smb");
        this.mounts = mounts;
    }

    public List<OpenFile> list(Call call) throws HostException {
        return held(call).stream()
                .map(Held::file)
                .distinct()
                .sorted(Comparator.comparing(OpenFile::path).thenComparing(OpenFile::user))
                .toList();
    }

    /**
     * Disconnects the clients that have the file open, so that they cannot reclaim it. Samba has no command that closes
     * a single file.
     */
    public void close(String path, Call call) throws HostException {
        List<Long> pids = held(call).stream()
                .filter(held -> held.file().path().equals(path))
                .map(Held::pid)
                .distinct()
                .toList();
        clients.revoke(server, pids, call);
    }

    private List<Held> held(Call call) throws HostException {
        if (servers.processes(server).isEmpty()) {
            return List.of();
        }
        List<SmbClients.Session> sessions = clients.sessions(server, call);
        Map<Long, SmbAccount> accounts = clients.accounts(server, sessions, call);
        JsonNode status = clients.status(server, call, "--locks", "--byterange", "--numeric");
        Set<List<Object>> ranges = status.path("byte_range_locks")
                .valueStream()
                .flatMap(file -> file.path("locks")
                        .valueStream()
                        .map(lock -> List.<Object>of(file.path("fileid"), SmbClients.pid(lock))))
                .collect(Collectors.toSet());
        List<Held> found = new ArrayList<>();
        for (JsonNode file : status.path("open_files")) {
            String path = ShareDirectories.onVolume(
                    file.path("service_path").asText() + "/"
                            + file.path("filename").asText(),
                    mounts);
            for (JsonNode open : file.path("opens")) {
                long pid = SmbClients.pid(open);
                Optional<SmbClients.Session> session =
                        sessionOf(sessions, pid, open.path("uid").asLong());
                boolean writes = open.at("/access_mask/WRITE_DATA").asBoolean()
                        || open.at("/access_mask/APPEND_DATA").asBoolean();
                boolean hasData = writes || open.at("/access_mask/READ_DATA").asBoolean();
                found.add(new Held(
                        pid,
                        new OpenFile(
                                path,
                                session.map(it -> accounts.get(it.uid()))
                                        .map(SmbAccount::name)
                                        .orElse(""),
                                session.map(SmbClients.Session::address).orElse(""),
                                writes,
                                (hasData && !open.at("/sharemode/WRITE").asBoolean())
                                        || ranges.contains(List.<Object>of(file.path("fileid"), pid)))));
            }
        }
        return List.copyOf(found);
    }

    /** One connection can have several users. With a forced user or an admin user, the file's ID is none of theirs. */
    private static Optional<SmbClients.Session> sessionOf(List<SmbClients.Session> sessions, long pid, long uid) {
        List<SmbClients.Session> ofConnection =
                sessions.stream().filter(session -> session.pid() == pid).toList();
        return ofConnection.stream()
                .filter(session -> session.uid() == uid || ofConnection.size() == 1)
                .findFirst();
    }
}
