package sfo.ops.share.smb;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.plan.Resource.SmbServer;

/** Edits a group's Samba user database, whether or not the group has an SMB server yet. */
public final class SmbPasswords {
    private static final byte[] TDB_MAGIC = "TDB file\n".getBytes(StandardCharsets.US_ASCII);

    /** Far above the numbers from Samba's counter, and those that it derives from Unix IDs. */
    private static final long FIRST_RID = 100_000_000;

    private final Exec exec;
    private final GroupServers servers;
    private final SmbClients clients;

    public SmbPasswords(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
        this.clients = new SmbClients(exec, servers);
    }

    /**
     * Sets a user's password, and ends its sessions. The password is passed on standard input, so that it does not appear
     * in the process list.
     */
    public void set(String group, Path state, String user, String password, Call call) throws HostException {
        String twice = password + "\n" + password + "\n";
        if (users(group, state, call).contains(user)) {
            run(group, state, twice, call, "smbpasswd", "-c", "-s", "-a", user);
        } else {
            run(
                    group,
                    state,
                    twice,
                    call,
                    "pdbedit",
                    "-s",
                    "--create",
                    "--password-from-stdin",
                    "--user=" + user,
                    "-U",
                    rid(user, call));
        }
        exec.need(call, "sync", "--file-system", state.toString());
        disconnect(group, user, call);
    }

    /**
     * The last part of a new user's SID, derived from its Unix ID. Samba's own counter would
     * reach the numbers that imported users have brought along, which Windows ACLs still name after their removal.
     */
    private String rid(String user, Call call) throws HostException {
        long uid = Long.parseLong(exec.need(call, "id", "--user", "--", user).strip());
        return Long.toString(FIRST_RID + uid);
    }

    public void remove(String group, Path state, String user, Call call) throws HostException {
        if (users(group, state, call).contains(user)) {
            run(group, state, "", call, "pdbedit", "-s", "--delete", "--user=" + user);
            exec.need(call, "sync", "--file-system", state.toString());
        }
        Server server = servers.server(group, "smb");
        clients.revoke(server, clients.processesOf(server, Set.of(user), call), call);
    }

    public Set<String> users(String group, Path state, Call call) throws HostException {
        if (!Files.exists(state.resolve("private/passdb.tdb"))) {
            return Set.of();
        }
        return names(run(group, state, "", call, "pdbedit", "-s", "--list"));
    }

    public synchronized Set<String> usersIn(Path database, String group, Path state, Call call) throws HostException {
        return names(query(database, group, state, call, "--list"));
    }

    /**
     * Copies a user from another database through a text file, because pdbedit cannot copy between tdb files. Verifies
     * the result, because pdbedit reports success even if it copies nothing.
     */
    public synchronized void copy(Path database, boolean keepRid, String group, Path state, String user, Call call)
            throws HostException {
        Optional<String> sid = keepRid ? Optional.of(unusedSid(database, group, state, user, call)) : Optional.empty();
        String source = withoutRid(database, group, state, user, call);
        String output = run(group, state, "", call, "pdbedit", "-s", "--import=" + source, "--user=" + user);
        if (!users(group, state, call).contains(user)) {
            throw new HostException("pdbedit did not copy user " + user + " from " + database + ": " + output.strip());
        }
        if (sid.isPresent()) {
            run(group, state, "", call, "pdbedit", "-s", "--modify", "--user=" + user, "-U", sid.get());
        }
        exec.need(call, "sync", "--file-system", state.toString());
        disconnect(group, user, call);
    }

    private String unusedSid(Path database, String group, Path state, String user, Call call) throws HostException {
        String sid = sids(query(database, group, state, call, "-Lv", "--user=" + user))
                .findFirst()
                .orElseThrow(() -> new HostException(database + " has no SID for user " + user));
        if (!users(group, state, call).contains(user)
                && sids(run(group, state, "", call, "pdbedit", "-s", "-Lv")).anyMatch(sid::equals)) {
            throw new HostException("another user of group " + group + " already has the SID " + sid);
        }
        return sid;
    }

    private static Stream<String> sids(String listing) {
        return listing.lines()
                .filter(line -> line.startsWith("User SID:"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip());
    }

    /**
     * Exports the user to an smbpasswd(5) file, and returns its backend name. That format has no RID, so Samba derives
     * one from the Unix ID.
     */
    private String withoutRid(Path database, String group, Path state, String user, Call call) throws HostException {
        String entry = query(database, group, state, call, "--list", "--smbpasswd-style", "--user=" + user);
        Path file = scratch(group).resolve("smbpasswd");
        RunFiles.write(file, entry);
        return "smbpasswd:" + file;
    }

    public synchronized void setSid(String group, Path state, String sid, Call call) throws HostException {
        boolean inUse = !users(group, state, call).isEmpty()
                || !servers.processes(servers.server(group, "smb")).isEmpty();
        if (!inUse) {
            run(group, state, "", call, "net", "-s", "setlocalsid", sid);
        } else if (!run(group, state, "", call, "net", "-s", "getlocalsid")
                .strip()
                .endsWith(" " + sid)) {
            throw new HostException(
                    "group " + group + " has another SID, which cannot change while the group has SMB shares or"
                            + " users with passwords. No changes were made. Remove those first, or omit --server-sid");
        }
    }

    /** Runs pdbedit on another server's database. */
    private String query(Path database, String group, Path state, Call call, String... arguments) throws HostException {
        String[] all = Stream.concat(Stream.of("--backend=" + backend(database, group)), Stream.of(arguments))
                .toArray(String[]::new);
        return run(group, state, "", call, "pdbedit", "-s", all);
    }

    /** Copies the database for the next {@link #run}, because pdbedit converts an older database in place. */
    private String backend(Path database, String group) throws HostException {
        try (InputStream in = Files.newInputStream(database)) {
            if (!Arrays.equals(in.readNBytes(TDB_MAGIC.length), TDB_MAGIC)) {
                throw new HostException(
                        database + ": expected a Samba user database, such as /var/lib/samba/private/passdb.tdb");
            }
            return "tdbsam:" + Files.write(scratch(group).resolve("passdb.tdb"), Files.readAllBytes(database));
        } catch (IOException e) {
            throw new HostException("cannot read " + database + ": " + e, e);
        }
    }

    /** A private directory that the next {@link #run} deletes. */
    private Path scratch(String group) throws HostException {
        Path directory = servers.server(group, "users").file("imported");
        RunFiles.folder(directory, "rwx------");
        return directory;
    }

    private static Set<String> names(String listing) {
        return listing.lines()
                .filter(line -> line.matches("[^:]+:-?\\d+:.*"))
                .map(line -> line.substring(0, line.indexOf(':')))
                .collect(Collectors.toSet());
    }

    /** Only a client that knows the current password can log on again and reclaim its handles. */
    private void disconnect(String group, String user, Call call) throws HostException {
        Server server = servers.server(group, "smb");
        clients.disconnect(server, clients.processesOf(server, Set.of(user), call), call);
    }

    /**
     * Runs a tool with a temporary smb.conf that names the group's database. Synchronized because all runs share a
     * directory.
     */
    private synchronized String run(
            String group, Path state, String input, Call call, String tool, String confFlag, String... arguments)
            throws HostException {
        if (Exec.find(tool).isEmpty()) {
            throw new HostException("the command " + tool + " is missing; run: apt-get install samba");
        }
        Server server = servers.server(group, "users");
        try {
            SmbConf.makeState(state);
            SmbConf.write(
                    server,
                    SmbConf.render(new SmbServer(group, List.of(), Map.of(), state.toString()), server.folder()));
            List<String> argv = new ArrayList<>(
                    List.of(tool, confFlag, server.file("smb.conf").toString()));
            argv.addAll(List.of(arguments));
            return exec.need(call, argv, input);
        } finally {
            RunFiles.delete(server.folder());
        }
    }
}
