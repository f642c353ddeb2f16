package sfo.agent.rules.access;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.protocol.model.Audience;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.SmbVariables;

/**
 * Completes what the administrator asked for with safe defaults. They are stored in the share, so a share from an
 * earlier release, which lacks them, keeps its clients through any change that does not name them.
 */
public final class ShareDefaults {
    private ShareDefaults() {}

    /**
     * @param asked has an empty path if none was given
     * @param contents inspects a share's directory
     * @throws Invalid if the share lacks something that has no safe default
     */
    public static Share forNew(GroupDefinition group, Share asked, Function<Share, DirectoryContents> contents) {
        Share share = withHomes(asked.path().isEmpty() ? asked.withPath(asked.name()) : asked);
        requireOutsideRecords(share);
        DirectoryContents found = contents.apply(share);
        List<Share> beside = group.shares().stream()
                .filter(other -> other.place().equals(share.place()))
                .toList();
        // The SMB share and the NFS export of one name belong together.
        if (asked.path().isEmpty()
                && (found.hasFiles() || !beside.isEmpty())
                && beside.stream().noneMatch(other -> other.name().equalsIgnoreCase(share.name()))) {
            throw new Invalid(
                    "name",
                    share.name(),
                    "the name of a new directory, but " + share.volume() + "/" + share.directory()
                            + " is in use; to share its files, add --path " + ShellWord.of(share.directory()));
        }
        Map<String, String> options = new TreeMap<>(share.options());
        boolean unused = found == DirectoryContents.MISSING
                || (found == DirectoryContents.EMPTY
                        && (asked.path().isEmpty() || options.containsKey(Rights.VALID_USERS)));
        if (((unused && beside.isEmpty()) || found == DirectoryContents.CLOSED_BY_RIGHTS) && takesRights(share)) {
            options.put(Rights.WRITE, Rights.ALL);
        }
        return withAudience(group, share.withOptions(options), Optional.empty());
    }

    /** Samba's share named homes appears under each user's name. Only that user may connect to it. */
    private static Share withHomes(Share share) {
        if (!OfficeShares.hasHomes(share) || share.protocol() != Share.Protocol.SMB) {
            return share;
        }
        Map<String, String> options = new TreeMap<>(share.options());
        if (share.name().equalsIgnoreCase("homes")) {
            options.putIfAbsent(Rights.VALID_USERS, "%S %D%w%S");
            options.putIfAbsent("browseable", "no");
        }
        return share.withOptions(options)
                .withPath(
                        SmbVariables.in(share.path()).isEmpty()
                                ? share.path() + "/" + OfficeShares.ACCOUNT
                                : share.path());
    }

    public static void requireOutsideRecords(Share share) {
        if (share.isIn(Share.RECORDS)) {
            throw new Invalid("path", share.path(), "a directory outside " + Share.RECORDS + ", which holds secrets");
        }
    }

    /** False if the share has rights, or its options say that permissions are managed in another way. */
    private static boolean takesRights(Share share) {
        return share.protocol() == Share.Protocol.SMB
                && !Rights.of(share).exist()
                && Stream.of("force user", "force group").noneMatch(share.options()::containsKey)
                && !SmbModules.hasWindowsAcls(share)
                && !share.isPerUser();
    }

    /**
     * @param asked has an empty path to keep the directory
     * @throws Invalid if the change removes something that has no safe default
     */
    public static Share forChanged(GroupDefinition group, Share former, Share asked) {
        Share share = withHomes(asked.path().isEmpty() ? asked.withPath(former.path()) : asked);
        Rights had = Rights.of(former);
        if (had.exist() && !Rights.of(share).exist()) {
            if (!had.isUnrestricted()) {
                throw Invalid.of(
                        "rights", "share " + share.name(), "", "at least one writer or reader, or '*' for all users");
            }
            Map<String, String> options = new TreeMap<>(share.options());
            options.put(Rights.WRITE, Rights.ALL);
            share = share.withOptions(options);
        }
        return withAudience(group, share, Optional.of(former));
    }

    private static Share withAudience(GroupDefinition group, Share share, Optional<Share> former) {
        Map<String, String> options = new TreeMap<>(share.options());
        if (share.protocol() == Share.Protocol.NFS) {
            if (!Audience.isStated(share) && former.map(Audience::isStated).orElse(true)) {
                throw noAudience("NFS export", share.name(), Audience.localOptions(group));
            }
            if (former.map(old -> old.options().containsKey(NfsClient.SECURE)).orElse(true)) {
                options.putIfAbsent(NfsClient.SECURE, "true");
            }
        } else if (share.guest()) {
            Optional<Share> wasForGuests = former.filter(Share::guest);
            if (!Audience.isStated(share)
                    && wasForGuests.map(Audience::isStated).orElse(true)) {
                options.put(Audience.OPTION, Audience.LOCAL);
            }
            if (wasForGuests
                    .map(old -> old.options().containsKey(SmbModules.PREVIOUS_VERSIONS))
                    .orElse(true)) {
                options.putIfAbsent(SmbModules.PREVIOUS_VERSIONS, "no");
            }
        } else {
            // A share with passwords admits every address by default.
            options.remove(Audience.OPTION, Audience.EVERYONE);
        }
        return share.withOptions(options);
    }

    /** @param options those that admit the local network */
    static Invalid noAudience(String kind, String name, String options) {
        return Invalid.option(
                "--client",
                kind + " \"" + name + "\": expected the clients that may use it; repeat the command with " + options
                        + ", or with --everyone to admit every host that can reach the address"
                        + " (in a group file: clients or everyone)");
    }
}
