package sfo.ops.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Poll;
import sfo.ops.share.smb.SmbClients.Membership;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

/**
 * Collects changes of the local accounts, and writes each of passwd(5), group(5) and their shadow files once. No tool does
 * that: useradd rewrites them for each user, newusers sets Unix passwords, and systemd-sysusers rejects names with a dot.
 */
final class AccountFiles {
    /** The field of group(5) and gshadow(5) that lists the members. */
    private static final int MEMBERS = 3;

    private final UnixAccounts accounts;
    private final String comment;
    /** The lines to add, by file and by name. */
    private final Map<String, Map<String, String>> added = new LinkedHashMap<>();

    private final Set<Membership> memberships = new LinkedHashSet<>();

    /** @param comment marks the new accounts */
    AccountFiles(UnixAccounts present, String comment) {
        this.accounts = new UnixAccounts(new ArrayList<>(present.users()), new ArrayList<>(present.groups()));
        this.comment = comment;
    }

    /** The present accounts, and those that were added. */
    UnixAccounts accounts() {
        return accounts;
    }

    /** Adds the user and its Unix groups, unless they exist. The account has no Unix password, shell or home directory. */
    void add(GroupUser user) {
        user.groups().forEach((name, gid) -> {
            if (accounts.group(name).isEmpty()) {
                accounts.groups().add(new UnixAccounts.Group(name, gid, List.of()));
                addLine("gshadow", name, "!::");
                addLine("group", name, "x:" + gid + ":");
            }
        });
        if (accounts.user(user.name()).isEmpty()) {
            accounts.users().add(new UnixAccounts.User(user.name(), user.uid(), user.gid(), true));
            addLine("shadow", user.name(), "!:::::::");
            addLine(
                    "passwd",
                    user.name(),
                    "x:" + user.uid() + ":" + user.gid() + ":" + comment + ":/nonexistent:/usr/sbin/nologin");
        }
    }

    private void addLine(String file, String name, String fields) {
        added.computeIfAbsent(file, any -> new LinkedHashMap<>()).put(name, name + ":" + fields);
    }

    void setMember(String user, String group, boolean member) {
        if (accounts.isMember(user, group) != member) {
            memberships.add(new Membership(user, group, member));
        }
    }

    /**
     * Writes the changes under the lock of lckpwdf(3), which the shadow tools take too.
     *
     * @param changed receives each membership that was changed
     * @return the Unix groups whose members could not be changed, because they are not local
     */
    Set<String> write(Path etc, Consumer<Membership> changed, Call call) throws HostException {
        Set<String> foreign = new TreeSet<>();
        if (added.isEmpty() && memberships.isEmpty()) {
            return foreign;
        }
        Io.TYPED.run("cannot change the accounts in " + etc, () -> {
            try (FileChannel lock = FileChannel.open(
                    etc.resolve(".pwd.lock"),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
                Poll.QUICKLY.until(
                        call,
                        "waiting for another program that changes accounts",
                        () -> Io.TYPED.get("cannot lock the accounts", () -> lock.tryLock() != null));
                // In this order, an interrupted change leaves nothing that the next one would take as complete.
                rewrite(etc, "gshadow", this::withMembers);
                Set<String> local = rewrite(etc, "group", this::withMembers);
                for (Membership membership : memberships) {
                    if (local.contains(membership.group())) {
                        changed.accept(membership);
                    } else {
                        foreign.add(membership.group());
                    }
                }
                rewrite(etc, "shadow", line -> line);
                rewrite(etc, "passwd", line -> line);
            }
        });
        return foreign;
    }

    private String withMembers(String line) {
        String[] fields = line.split(":", -1);
        for (Membership change : memberships) {
            if (fields.length > MEMBERS && change.group().equals(fields[0])) {
                List<String> members = new ArrayList<>(List.of(fields[MEMBERS].split(",")));
                members.removeAll(List.of("", change.user()));
                if (change.joined()) {
                    members.add(change.user());
                }
                fields[MEMBERS] = String.join(",", members);
            }
        }
        return String.join(":", fields);
    }

    /** Replaces a file atomically, keeping its owner, mode and label. Returns the names in it. */
    private Set<String> rewrite(Path etc, String name, UnaryOperator<String> edit) throws IOException {
        Set<String> names = new HashSet<>();
        if (name.endsWith("shadow") && Files.notExists(etc.resolve(name))) {
            return names;
        }
        Path file = etc.resolve(name).toRealPath();
        List<String> before = Files.readAllLines(file, ISO_8859_1);
        before.forEach(line -> names.add(line.split(":", 2)[0]));
        List<String> after = new ArrayList<>(before);
        added.getOrDefault(name, Map.of()).forEach((key, line) -> {
            if (names.add(key)) {
                after.add(line);
            }
        });
        after.replaceAll(edit);
        if (!after.equals(before)) {
            // Durable.write fills this copy, and renames it.
            Files.copy(
                    file,
                    file.resolveSibling(file.getFileName() + ".new"),
                    StandardCopyOption.COPY_ATTRIBUTES,
                    StandardCopyOption.REPLACE_EXISTING);
            Durable.write(file, (String.join("\n", after) + "\n").getBytes(ISO_8859_1));
        }
        return names;
    }
}
