package sfo.agent.rules.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.protocol.control.ShareEntrance;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** Says who can read and write a share's files. The permissions of single files can only narrow the answer. */
public final class Reach {
    private final GroupDefinition group;
    private final Permissions permissions;

    private Reach(GroupDefinition group) {
        this.group = group;
        this.permissions = new Permissions(group);
    }

    /** The share itself, and then every other share that reaches some of its files. */
    public static List<ShareEntrance> of(GroupDefinition group, Share share) {
        String place = share.place();
        return Stream.concat(
                        Stream.of(share),
                        group.shares().stream()
                                .filter(other -> !other.equals(share)
                                        && (other.place().startsWith(place) || place.startsWith(other.place()))))
                .map(new Reach(group)::entrance)
                .toList();
    }

    private ShareEntrance entrance(Share defined) {
        Share share = permissions.served(defined);
        Access access = Access.of(share);
        boolean nfs = share.protocol() == Share.Protocol.NFS;
        List<String> writers = nfs ? nfsUsers(share, true) : writers(access);
        List<String> readers = nfs ? nfsUsers(share, false) : readers(access);
        return new ShareEntrance(
                share.name(),
                share.protocol(),
                share.volume() + "/" + share.directory(),
                writers,
                readers,
                addresses(share, access));
    }

    private List<String> writers(Access access) {
        return except(
                access,
                access.writers(),
                Stream.concat(access.readList().stream(), access.invalidUsers().stream())
                        .toList());
    }

    private List<String> readers(Access access) {
        List<String> readers = new ArrayList<>(access.users());
        readers.removeAll(access.writers());
        readers.addAll(access.readList());
        return except(access, readers, access.invalidUsers());
    }

    private List<String> except(Access access, List<String> names, List<String> excluded) {
        return Stream.concat(
                        names.stream().map(name -> describe(name, access)),
                        names.isEmpty() ? Stream.empty() : excluded.stream().map(name -> "except " + name))
                .toList();
    }

    private String describe(String name, Access access) {
        if (name.equals(Rights.ALL)) {
            return access.anonymous() ? "everyone, without a password" : "all users";
        }
        List<String> members = group.users().stream()
                .filter(user -> name.matches("[@+].*") && user.groups().containsKey(name.substring(1)))
                .map(GroupUser::name)
                .toList();
        return members.isEmpty() ? name : name + " (" + String.join(", ", members) + ")";
    }

    /** An NFS server believes the user and groups that a client states. */
    private List<String> nfsUsers(Share share, boolean writing) {
        List<NfsClient> rules = NfsExport.of(share).rules();
        Predicate<NfsClient> matches = rule -> !rule.denies() && rule.settings().containsValue("RW") == writing;
        List<String> hosts = rules.stream().filter(matches).map(NfsClient::host).toList();
        if (rules.isEmpty() ? share.readOnly() == writing : hosts.isEmpty()) {
            return List.of();
        }
        Optional<String> only = permissions
                .around(share)
                .filter(Permissions.Directory::isClosed)
                .map(directory -> directory.owner().isEmpty() ? "@" + directory.group() : directory.owner());
        return List.of(only.map(name -> name + ", as stated by a client").orElse("any user of a client")
                + (hosts.isEmpty() ? "" : " on " + String.join(", ", hosts)));
    }

    private static List<String> addresses(Share share, Access access) {
        if (access.deniedHosts().stream().anyMatch("all"::equalsIgnoreCase)) {
            return share.clients();
        }
        return Stream.concat(
                        access.clients().isEmpty() ? Stream.of("any address") : access.clients().stream(),
                        access.deniedHosts().stream().map(host -> "except " + host))
                .toList();
    }
}
