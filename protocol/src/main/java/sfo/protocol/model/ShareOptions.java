package sfo.protocol.model;

import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Keys of {@link Share#options} that not every release accepts. */
public final class ShareOptions {
    /** An agent of the first release cannot start an SMB server if a share has one of these options. */
    public static final Set<String> ADDED_AFTER_FIRST_RELEASE =
            Set.of("dont descend", "follow symlinks", "hide special files", "hide unwriteable files", "nt acl support");

    private static final Set<String> FIRST_RELEASE = Set.of(
            "access based share enum",
            "browseable",
            "case sensitive",
            "comment",
            "create mask",
            "directory mask",
            "force create mode",
            "force directory mode",
            "force group",
            "force user",
            "guest only",
            "hide dot files",
            "hide unreadable",
            "hosts deny",
            "inherit acls",
            "inherit owner",
            "inherit permissions",
            "invalid users",
            "level2 oplocks",
            "map acl inherit",
            "max connections",
            "oplocks",
            "read list",
            "smb encrypt",
            "store dos attributes",
            "strict locking",
            "valid users",
            "veto files",
            "write list",
            "Anonymous_Gid",
            "Anonymous_Uid",
            "Disable_ACL",
            "Manage_Gids",
            "MaxRead",
            "MaxWrite",
            "PrefRead",
            "PrefWrite",
            "PrivilegedPort",
            "Protocols",
            "Squash");

    private static final Pattern FIRST_RELEASE_NAME =
            Pattern.compile("(?!(?i:homes|ipc)$)[A-Za-z0-9]([A-Za-z0-9_.-]{0,78}[A-Za-z0-9])?");
    private static final Pattern FIRST_RELEASE_TEXT = Pattern.compile("[^%\\\\\"$`{};#]*");
    private static final Pattern FIRST_RELEASE_CLIENT = Pattern.compile("[0-9./]+|[0-9A-Fa-f.]*:[0-9A-Fa-f:./]*");
    private static final Pattern ACCOUNT_LIST =
            Pattern.compile("(in)?valid users|(read|write) list|force (user|group)");

    private ShareOptions() {}

    /**
     * Describes the share's first name, path or option that needs {@link Feature#EXTENDED_SHARES}, for example
     * {@code option "vfs objects"}. Empty if the first release accepts the share.
     */
    public static Optional<String> beyondFirstRelease(Share share) {
        if (!FIRST_RELEASE_NAME.matcher(share.name()).matches()) {
            return Optional.of("name \"" + share.name() + "\"");
        }
        if (!FIRST_RELEASE_TEXT.matcher(share.path()).matches()) {
            return Optional.of("path \"" + share.path() + "\"");
        }
        return Stream.concat(
                        share.clients().stream()
                                .filter(client ->
                                        !FIRST_RELEASE_CLIENT.matcher(client).matches())
                                .map(client -> "client \"" + client + "\""),
                        new TreeMap<>(share.options())
                                .entrySet().stream()
                                        .filter(option -> !isEstablished(option.getKey(), option.getValue()))
                                        .map(option -> "option \"" + option.getKey() + "\""))
                .findFirst();
    }

    private static boolean isEstablished(String key, String value) {
        String text = ACCOUNT_LIST.matcher(key).matches() ? value.replaceAll("\"|\\\\(?=[\\p{L}\\d_])", "-") : value;
        return (FIRST_RELEASE.contains(key) || ADDED_AFTER_FIRST_RELEASE.contains(key))
                && FIRST_RELEASE_TEXT.matcher(text).matches();
    }
}
