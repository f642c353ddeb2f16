package sfo.ops.linux;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.UserAccounts;
import sfo.ops.exec.Exec;
import sfo.ops.replaced.RestoreGuards;
import sfo.ops.server.GroupServers;
import sfo.ops.share.nfs.NfsGroupCache;
import sfo.ops.share.smb.SmbClients;
import sfo.ops.share.smb.SmbPasswords;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

/** Manages local Unix accounts, so that {@code chown} and {@code ls} on the appliance know them. */
final class LinuxUsers implements UserAccounts {
    /** The exit code of getent when a key is not found. */
    private static final int NOT_FOUND = 2;

    /** Marks the accounts that an agent has created. Every release has used this text. */
    private static final String COMMENT = "simple-failover user";

    private final Exec exec;
    private final GroupServers servers;
    private final SmbPasswords passwords;
    private final RestoreGuards restores;
    /** The memberships that have changed, but that the running servers may not apply yet. */
    private final Set<SmbClients.Membership> pending = new HashSet<>();

    LinuxUsers(Exec exec, GroupServers servers, RestoreGuards restores) {
        this.restores = restores;
        this.exec = exec;
        this.servers = servers;
        this.passwords = new SmbPasswords(exec, servers);
    }

    @Override
    public UnixAccounts lookUp(Set<String> namesAndIds, Call call) throws HostException {
        return new UnixAccounts(
                entries("passwd", namesAndIds, call).stream()
                        .filter(fields -> fields[3].matches("\\d{1,10}"))
                        .map(fields -> new UnixAccounts.User(
                                fields[0],
                                Long.parseLong(fields[2]),
                                Long.parseLong(fields[3]),
                                fields.length > 4 && fields[4].equals(COMMENT)))
                        .toList(),
                entries("group", namesAndIds, call).stream()
                        .map(fields -> new UnixAccounts.Group(
                                fields[0], Long.parseLong(fields[2]), List.of(fields[3].split(","))))
                        .toList());
    }

    /**
     * All local entries, plus the entries that a directory service has for the given keys. The directory service is
     * only queried by key, because it may be too large to list.
     */
    private List<String[]> entries(String database, Set<String> keys, Call call) throws HostException {
        String lines = exec.need(call, "getent", "-s", "files", database);
        if (!keys.isEmpty()) {
            List<String> argv = new ArrayList<>(List.of("getent", "--", database));
            argv.addAll(keys);
            Exec.Output named = exec.run(call, argv, "");
            if (!named.ok() && named.exit() != NOT_FOUND) {
                throw new HostException(
                        "getent " + database + " failed: " + named.err().strip());
            }
            lines += "\n" + named.out();
        }
        return lines.lines()
                .distinct()
                .map(line -> line.split(":", -1))
                .filter(fields -> fields.length > 3 && fields[2].matches("\\d{1,10}"))
                .toList();
    }

    @Override
    public synchronized void update(List<GroupUser> users, List<GroupUser> removed, Call call) throws HostException {
        UnixAccounts present =
                lookUp(Stream.concat(users.stream(), removed.stream()).toList(), call);
        List<String> failures = new ArrayList<>();
        AccountFiles files = new AccountFiles(present, COMMENT);
        for (GroupUser user : users) {
            List<String> conflicts = files.accounts().conflicts(user);
            failures.addAll(conflicts);
            if (conflicts.isEmpty()) {
                files.add(user);
                user.supplementaryGroups().forEach(group -> files.setMember(user.name(), group, true));
                user.formerGroups().forEach(group -> files.setMember(user.name(), group, false));
            }
        }
        for (GroupUser user : removed) {
            if (present.user(user.name())
                    .filter(account -> account.uid() == user.uid())
                    .isPresent()) {
                user.formerGroups().forEach(group -> files.setMember(user.name(), group, false));
            }
        }
        files.write(Path.of("/etc"), pending::add, call)
                .forEach(group -> failures.add(
                        "Unix group " + group + " is not in /etc/group, so its members cannot be changed"));
        if (!pending.isEmpty()) {
            new SmbClients(exec, servers).apply(pending, call);
            NfsGroupCache.purge(exec, servers, call);
            pending.clear();
        }
        if (!failures.isEmpty()) {
            throw new HostException(String.join("; ", failures));
        }
    }

    @Override
    public void setPassword(String group, Path state, String user, String password, Call call) throws HostException {
        passwords.set(group, state, user, password, call);
        restores.onStateChanged(state);
    }

    @Override
    public Set<String> usersIn(Path database, String group, Path state, Call call) throws HostException {
        return passwords.usersIn(database, group, state, call);
    }

    @Override
    public void copyPassword(Path database, boolean keepRid, String group, Path state, String user, Call call)
            throws HostException {
        passwords.copy(database, keepRid, group, state, user, call);
        restores.onStateChanged(state);
    }

    @Override
    public void stagePasswords(String group, Path state, Map<GroupUser, String> staged, Call call)
            throws HostException {
        passwords.stage(group, state, staged, call);
    }

    @Override
    public void abandonPasswords(Path state) {
        passwords.abandon(state);
    }

    @Override
    public void settle(String group, Path state, List<GroupUser> users, Call call) throws HostException {
        if (passwords.settle(group, state, users, call)) {
            restores.onStateChanged(state);
        }
    }

    @Override
    public void setServerSid(String group, Path state, List<Path> volumes, String sid, Call call) throws HostException {
        if (passwords.setSid(group, state, volumes, sid, call)) {
            restores.onStateChanged(state);
            restores.restartSmb(group, call);
        }
    }

    @Override
    public void removePassword(String group, Path state, String user, Call call) throws HostException {
        passwords.remove(group, state, user, call);
        restores.onStateChanged(state);
    }

    @Override
    public Set<String> withPassword(String group, Path state, Call call) throws HostException {
        return passwords.users(group, state, call);
    }
}
