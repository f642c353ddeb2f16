package sfo.ops.linux;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.UserAccounts;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.share.nfs.NfsGroupCache;
import sfo.ops.share.smb.SmbClients;
import sfo.ops.share.smb.SmbPasswords;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

/** Manages Unix accounts with the shadow tools, so that {@code chown} and {@code ls} on the appliance know them. */
final class LinuxUsers implements UserAccounts {
    /** The exit code of getent when a key is not found. */
    private static final int NOT_FOUND = 2;

    /** Marks the accounts that an agent has created. Every release has used this text. */
    private static final String COMMENT = "simple-failover user";

    private final Exec exec;
    private final GroupServers servers;
    private final SmbPasswords passwords;
    private final Consumer<Path> onChanged;
    /** The memberships that have changed, but that the running servers may not apply yet. */
    private final Set<SmbClients.Membership> pending = new HashSet<>();

    /** @param onChanged called with the state directory after the databases in it have changed */
    LinuxUsers(Exec exec, GroupServers servers, Consumer<Path> onChanged) {
        this.onChanged = onChanged;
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
        for (GroupUser user : users) {
            List<String> conflicts = present.conflicts(user);
            failures.addAll(conflicts);
            if (conflicts.isEmpty() && !present.has(user)) {
                try {
                    create(user, lookUp(List.of(user), call), call);
                } catch (HostException e) {
                    failures.add(String.valueOf(e.getMessage()));
                }
            }
        }
        for (GroupUser user : removed) {
            if (present.user(user.name())
                            .filter(account -> account.uid() == user.uid())
                            .isPresent()
                    && user.formerGroups().stream().anyMatch(group -> present.isMember(user.name(), group))) {
                try {
                    leaveFormerGroups(user, lookUp(List.of(user), call), call);
                } catch (HostException e) {
                    failures.add(String.valueOf(e.getMessage()));
                }
            }
        }
        if (!pending.isEmpty()) {
            new SmbClients(exec, servers).apply(pending, call);
            NfsGroupCache.purge(exec, servers, call);
            pending.clear();
        }
        if (!failures.isEmpty()) {
            throw new HostException(String.join("; ", failures));
        }
    }

    private void create(GroupUser user, UnixAccounts present, Call call) throws HostException {
        for (Map.Entry<String, Long> group : user.groups().entrySet()) {
            if (present.group(group.getKey()).isEmpty()) {
                exec.need(call, "groupadd", "--gid", group.getValue().toString(), group.getKey());
            }
        }
        if (present.user(user.name()).isEmpty()) {
            // The account has no Unix password, shell or home directory. --system also keeps it from getting
            // subordinate IDs.
            exec.need(
                    call,
                    "useradd",
                    "--system",
                    "--no-log-init",
                    "--no-create-home",
                    "--home-dir",
                    "/nonexistent",
                    "--shell",
                    "/usr/sbin/nologin",
                    "--comment",
                    COMMENT,
                    "--uid",
                    Long.toString(user.uid()),
                    "--gid",
                    Long.toString(user.gid()),
                    user.name());
        }
        for (String group : user.supplementaryGroups()) {
            if (!present.isMember(user.name(), group)) {
                exec.need(call, "gpasswd", "--add", user.name(), group);
                pending.add(new SmbClients.Membership(user.name(), group, true));
            }
        }
        leaveFormerGroups(user, present, call);
    }

    private void leaveFormerGroups(GroupUser user, UnixAccounts present, Call call) throws HostException {
        for (String group : user.formerGroups()) {
            if (present.isMember(user.name(), group)) {
                exec.need(call, "gpasswd", "--delete", user.name(), group);
                pending.add(new SmbClients.Membership(user.name(), group, false));
            }
        }
    }

    @Override
    public void setPassword(String group, Path state, String user, String password, Call call) throws HostException {
        passwords.set(group, state, user, password, call);
        onChanged.accept(state);
    }

    @Override
    public Set<String> usersIn(Path database, String group, Path state, Call call) throws HostException {
        return passwords.usersIn(database, group, state, call);
    }

    @Override
    public void copyPassword(Path database, boolean keepRid, String group, Path state, String user, Call call)
            throws HostException {
        passwords.copy(database, keepRid, group, state, user, call);
        onChanged.accept(state);
    }

    @Override
    public void setServerSid(String group, Path state, String sid, Call call) throws HostException {
        passwords.setSid(group, state, sid, call);
        onChanged.accept(state);
    }

    @Override
    public void removePassword(String group, Path state, String user, Call call) throws HostException {
        passwords.remove(group, state, user, call);
        onChanged.accept(state);
    }

    @Override
    public Set<String> withPassword(String group, Path state, Call call) throws HostException {
        return passwords.users(group, state, call);
    }
}
