package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the {@link Rights} of a group's shares into the servers' settings and the permissions of the directories.
 *
 * <p>Samba decides who can read and who can write. It then acts as a member of one Unix group, which owns every file,
 * and which alone can enter the share's directory. A change of rights therefore changes no file, unless that group
 * changes. Shares in or below such a directory use the same group.
 */
public final class Permissions {
    /** Owns the directories whose writers include no local Unix group. Nobody is a member of it. */
    public static final GroupUser OWN_ACCOUNT =
            new GroupUser("sfo-shares", 69_999, "sfo-shares", Map.of("sfo-shares", 69_999L), List.of());

    private static final int CLOSED = 02770;
    private static final int OPEN = 02777;

    /**
     * What the directory of a share with rights must look like.
     *
     * @param owner a user's name, or empty for root
     * @param exported whether an NFS export overlaps it
     */
    public record Directory(Share share, String owner, String group, int mode, boolean exported) {
        @JsonIgnore
        public boolean isClosed() {
            return mode == CLOSED;
        }

        public boolean admitsOnlySamba() {
            return isClosed() && owner.isEmpty() && group.equals(OWN_ACCOUNT.name());
        }

        /**
         * The mode bits that files in it may have. They are normally readable for others, whom the directory keeps out.
         * That tells them from files that were closed on purpose, whatever group they had when they were saved. But an
         * NFSv3 client can mount a folder without passing the directory.
         */
        public int fileMask() {
            return exported && isClosed() ? 0770 : 0775;
        }

        private Map<String, String> sambaOptions() {
            String mask = "0" + Integer.toOctalString(fileMask());
            return Map.of(
                    "force group", group,
                    "create mask", mask,
                    "force create mode", "0" + Integer.toOctalString(fileMask() & 0666),
                    "directory mask", mask,
                    "force directory mode", mask,
                    // Otherwise only the owner of a program could run it.
                    "acl allow execute always", "yes");
        }
    }

    private final GroupDefinition group;
    private final List<String> localNetworks;
    /** For each {@link Share#place} that has rights, the oldest share with rights. */
    private final Map<String, Share> withRights = new HashMap<>();

    private final Set<String> exported = new HashSet<>();
    private final Set<String> aboveExports = new HashSet<>();

    public Permissions(GroupDefinition group) {
        this.group = group;
        this.localNetworks = Audience.localNetworks(group);
        for (Share share : group.shares().stream()
                .sorted(Comparator.comparingInt(Share::id))
                .toList()) {
            if (share.protocol() == Share.Protocol.NFS) {
                exported.add(share.place());
                aboveExports.addAll(share.placeAndParents());
            } else if (Rights.of(share).exist()) {
                withRights.putIfAbsent(share.place(), share);
            }
        }
    }

    /** The Unix accounts that every member needs. */
    public static List<GroupUser> accounts(GroupDefinition group) {
        List<GroupUser> accounts = new ArrayList<>(group.users());
        if (group.shares().stream().anyMatch(share -> Rights.of(share).exist())) {
            accounts.add(OWN_ACCOUNT);
        }
        return List.copyOf(accounts);
    }

    /** The group's shares, with only such options as their servers know. */
    public List<Share> served() {
        return group.shares().stream().map(this::served).toList();
    }

    public Share served(Share defined) {
        Share share = Audience.resolved(defined, localNetworks);
        Optional<Directory> directory = share.protocol() == Share.Protocol.SMB ? around(share) : Optional.empty();
        if (directory.isEmpty()) {
            return share;
        }
        Map<String, String> options = new TreeMap<>(directory.get().sambaOptions());
        options.putAll(share.options());
        options.keySet().removeAll(List.of(Rights.WRITE, Rights.READ));
        Rights rights = Rights.of(share);
        if (!rights.exist() || rights.isUnrestricted()) {
            return share.withOptions(options);
        }
        if (!rights.read().contains(Rights.ALL)) {
            options.put(Rights.VALID_USERS, sambaList(rights.names()));
        }
        // In Samba, the write list overrides "read only", so a writer who is also among the readers can write.
        if (!share.readOnly() && !rights.write().isEmpty()) {
            options.put("write list", sambaList(rights.write()));
        }
        return share.asReadOnly().withOptions(options);
    }

    /** Local names come first. Samba stops at the first match, so their users do not wait for a domain controller. */
    private static String sambaList(List<String> names) {
        return names.stream()
                .sorted(Comparator.comparing(Rights::isOfDomain))
                .map(name -> name.contains(" ") ? '"' + name + '"' : name)
                .collect(Collectors.joining(" "));
    }

    /** The directories whose permissions follow from rights. None contains another. */
    public List<Directory> directories() {
        return group.shares().stream()
                .flatMap(share ->
                        around(share).filter(directory -> directory.share().equals(share)).stream())
                .toList();
    }

    /** Those of the {@link #directories} that contain this path, or are in it. The path begins with a slash. */
    public List<Directory> overlapping(String volume, String path) {
        String place = (volume + path + "/").replace("//", "/");
        return directories().stream()
                .filter(directory -> place.startsWith(directory.share().place())
                        || directory.share().place().startsWith(place))
                .toList();
    }

    /** The outermost directory with rights that is, or contains, the share's directory. */
    public Optional<Directory> around(Share share) {
        return withRights.isEmpty()
                ? Optional.empty()
                : share.placeAndParents().stream()
                        .flatMap(place -> Stream.ofNullable(withRights.get(place)))
                        .findFirst()
                        .map(this::directory);
    }

    /**
     * The first local group among the writers gets the directory, or else a sole writer does. They can then also use it
     * over NFS and on the appliance.
     */
    private Directory directory(Share share) {
        Rights rights = Rights.of(share);
        List<String> writers = rights.write();
        if (rights.isUnrestricted()) {
            boolean allWrite = !share.readOnly()
                    && Stream.of("read list", "invalid users").noneMatch(share.options()::containsKey);
            writers = allWrite ? Rights.listed(share, Rights.VALID_USERS) : List.of();
        }
        Optional<String> firstGroup = writers.stream()
                .filter(name -> name.matches("[@+][\\w.-]+"))
                .map(name -> name.substring(1))
                .findFirst();
        Optional<String> unixGroup =
                Optional.ofNullable(share.options().get("force group")).or(() -> firstGroup);
        String owner = writers.size() == 1 && writers.get(0).matches("(?!S-1-)\\w[\\w.-]*") ? writers.get(0) : "";
        boolean overlapped = aboveExports.contains(share.place())
                || share.placeAndParents().stream().anyMatch(exported::contains);
        // NFS clients have their own groups, so they could not enter a directory that is meant for everybody.
        boolean open = overlapped && rights.isUnrestricted() && !share.options().containsKey(Rights.VALID_USERS);
        return new Directory(share, owner, unixGroup.orElse(OWN_ACCOUNT.name()), open ? OPEN : CLOSED, overlapped);
    }
}
