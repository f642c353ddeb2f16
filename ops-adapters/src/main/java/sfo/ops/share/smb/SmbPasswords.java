package sfo.ops.share.smb;

import com.hierynomus.security.jce.messagedigest.MD4;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.SecretFile;
import sfo.ops.exec.ToolOutput;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.ShellWord;
import sfo.protocol.plan.Resource.SmbServer;

/** Edits a group's Samba user database, whether or not the group has an SMB server yet. */
public final class SmbPasswords {
    private static final byte[] TDB_MAGIC = "TDB file\n".getBytes(StandardCharsets.US_ASCII);

    /** Far above the numbers from Samba's counter, and those that it derives from Unix IDs. */
    private static final long FIRST_RID = 100_000_000;

    /** The passwords of an unfinished import, in the format of smbpasswd(5). */
    private static final String STAGED = "private/staged-passwords";

    private static final Pattern FLAGS = Pattern.compile("(?ms)^Unix username: +(\\S+)$.*?^Account Flags: +\\[(.*?)]");

    /** The state directories in which this agent has staged passwords whose users may yet be added. */
    private final Set<Path> expected = ConcurrentHashMap.newKeySet();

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
        boolean exists = users(group, state, call).contains(user);
        if (exists) {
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
        flush(state, call);
        if (exists) {
            disconnect(group, user, call);
        }
    }

    /**
     * The last part of a new user's SID, derived from its Unix ID. Samba's own counter would
     * reach the numbers that imported users have brought along, which Windows ACLs still name after their removal.
     * This is the formula of Samba's "algorithmic rid base", so that {@link #settle} gives a user the same SID.
     */
    private String rid(String user, Call call) throws HostException {
        long uid = Long.parseLong(exec.need(call, "id", "--user", "--", user).strip());
        return Long.toString(FIRST_RID + 2 * uid);
    }

    /** Flushes only Samba's databases. Flushing the file system would also wait for every write of the clients. */
    private void flush(Path state, Call call) throws HostException {
        List<String> argv = new ArrayList<>(List.of("sync", "--"));
        for (Path directory : List.of(state.resolve("private"), state.resolve("state"))) {
            Io.TERSE.list("cannot list " + directory, directory, "*.tdb").forEach(file -> argv.add(file.toString()));
            argv.add(directory.toString());
        }
        argv.add(state.toString());
        exec.need(call, argv, "");
    }

    /** See {@link sfo.ops.api.UserAccounts#stagePasswords}. */
    public synchronized void stage(String group, Path state, Map<GroupUser, String> passwords, Call call)
            throws HostException {
        Path file = state.resolve(STAGED);
        if (Files.exists(file)) {
            throw new HostException("another import of users has not finished. No changes were made.");
        }
        PassdbMerge.requireTools();
        // This creates the database, and shows that pdbedit works while the import can still be refused.
        run(group, state, "", call, "pdbedit", "-s", "--list");
        flush(state, call);
        StringBuilder lines = new StringBuilder();
        passwords.forEach((user, password) -> lines.append(String.format(
                "%s:%s:%s:%s:[%-11s]:LCT-%08X:\n",
                user.name(),
                user.uid(),
                "X".repeat(32),
                HexFormat.of()
                        .withUpperCase()
                        .formatHex(new MD4().digest(password.getBytes(StandardCharsets.UTF_16LE))),
                user.mayLogOn() ? "U" : "DU",
                Instant.now().getEpochSecond())));
        Io.TERSE.run("cannot write " + file, () -> SecretFile.write(file, lines.toString()));
        expected.add(state);
    }

    public void abandon(Path state) {
        expected.remove(state);
    }

    /** See {@link sfo.ops.api.UserAccounts#settle}. Returns whether the database has changed. */
    public synchronized boolean settle(String group, Path state, List<GroupUser> users, Call call)
            throws HostException {
        // Disabling comes first, because it must not wait for an import that keeps failing.
        boolean flagged = applyDisabled(group, state, users, call);
        boolean added = applyStaged(group, state, users, call);
        if (added) {
            applyDisabled(group, state, users, call);
        }
        return flagged || added;
    }

    private boolean applyStaged(String group, Path state, List<GroupUser> users, Call call) throws HostException {
        Path file = state.resolve(STAGED);
        String staged = RunFiles.read(file);
        boolean due = !staged.isEmpty()
                && users.stream()
                        .map(GroupUser::name)
                        .collect(Collectors.toSet())
                        .containsAll(names(staged));
        if (due) {
            Set<String> present = users(group, state, call);
            Path missing = scratch(group).resolve("smbpasswd");
            RunFiles.write(
                    missing,
                    staged.lines()
                            .filter(line -> !present.containsAll(names(line)))
                            .collect(Collectors.joining("\n", "", "\n")));
            String output = addFrom(missing, group, state, call);
            Set<String> lacking = new TreeSet<>(names(staged));
            lacking.removeAll(users(group, state, call));
            if (!lacking.isEmpty()) {
                throw new HostException(lacking.size() + " users got no password, among them "
                        + lacking.iterator().next() + ": " + ToolOutput.summary(output));
            }
            flush(state, call);
        }
        if (due || (!staged.isEmpty() && !expected.contains(state))) {
            Io.TERSE.run("cannot remove " + file, () -> Durable.delete(file));
            expected.remove(state);
        }
        return due;
    }

    /** Adds the users of an smbpasswd(5) file, and returns the output of pdbedit. */
    private String addFrom(Path file, String group, Path state, Call call) throws HostException {
        Path directory = servers.server(group, "import").folder();
        RunFiles.delete(directory);
        RunFiles.folder(directory, "rwx------");
        try {
            Path converted = directory.resolve("passdb.tdb");
            String output = run(
                    group,
                    state,
                    "",
                    call,
                    "pdbedit",
                    "-s",
                    "--option=algorithmic rid base=" + FIRST_RID,
                    "--import=smbpasswd:" + file,
                    "--export=tdbsam:" + converted);
            if (Files.exists(converted)) {
                PassdbMerge.add(exec, converted, state.resolve("private/passdb.tdb"), call);
            }
            return output;
        } finally {
            RunFiles.delete(directory);
        }
    }

    private boolean applyDisabled(String group, Path state, List<GroupUser> users, Call call) throws HostException {
        List<GroupUser> stated =
                users.stream().filter(user -> user.disabled().isPresent()).toList();
        if (stated.isEmpty() || !Files.exists(state.resolve("private/passdb.tdb"))) {
            return false;
        }
        Map<String, String> flags = new HashMap<>();
        FLAGS.matcher(run(group, state, "", call, "pdbedit", "-s", "-Lv"))
                .results()
                .forEach(user -> flags.put(user.group(1), user.group(2)));
        boolean changed = false;
        for (GroupUser user : stated) {
            String now = flags.get(user.name());
            if (now != null && now.contains("D") == user.mayLogOn()) {
                // The option replaces all of the flags that can be set.
                String wanted = now.replaceAll("[^NHLX]", "") + (user.mayLogOn() ? "" : "D");
                run(
                        group,
                        state,
                        "",
                        call,
                        "pdbedit",
                        "-s",
                        "--modify",
                        "--user=" + user.name(),
                        "--account-control=[" + wanted + "]");
                changed = true;
            }
        }
        if (changed) {
            flush(state, call);
        }
        revoke(
                group,
                stated.stream()
                        .filter(user -> !user.mayLogOn())
                        .map(GroupUser::name)
                        .collect(Collectors.toSet()),
                call);
        return changed;
    }

    public void remove(String group, Path state, String user, Call call) throws HostException {
        if (users(group, state, call).contains(user)) {
            run(group, state, "", call, "pdbedit", "-s", "--delete", "--user=" + user);
            flush(state, call);
        }
        revoke(group, Set.of(user), call);
    }

    private void revoke(String group, Set<String> users, Call call) throws HostException {
        Server server = servers.server(group, "smb");
        clients.revoke(server, clients.processesOf(server, users, call), call);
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
        flush(state, call);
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

    /** See {@link sfo.ops.api.UserAccounts#setServerSid}. Returns whether the SID was set. */
    public boolean setSid(String group, Path state, List<Path> volumes, String sid, Call call) throws HostException {
        if (!users(group, state, call).isEmpty()
                || !servers.processes(servers.server(group, "smb")).isEmpty()) {
            String present = run(group, state, "", call, "net", "-s", "getlocalsid")
                    .strip()
                    .replaceFirst("(?s).* ", "");
            if (present.equals(sid)) {
                return false;
            }
            Optional<Path> user = SidSearch.find(present, state, volumes, call);
            if (user.isPresent()) {
                throw new HostException("group " + group + " has another SID, " + present + ", and a Windows ACL in "
                        + ShellWord.of(user.get().toString()) + " names an account by it. No changes were made."
                        + " Remove the files whose ACLs were set on this group, or omit --server-sid");
            }
        }
        run(group, state, "", call, "net", "-s", "setlocalsid", sid);
        flush(state, call);
        return true;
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
