package sfo.ops.share;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.quota.VolumeLimits;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.SmbModules;

/** Checks and sets the permissions of the directories of a group that is served here. */
public record SharePermissions(String group, Function<String, Path> mountPoints, Accounts accounts) {
    private static final int OTHERS_ENTER = 01;

    /** Throws if the permissions could not be set, or the share's users could then not reach the directory. */
    public void requireSettable(Permissions.Directory directory) throws HostException {
        Share share = directory.share();
        Path path = mount(share);
        try {
            for (Path name : Path.of(share.directory()).normalize()) {
                if (!name.toString().isEmpty()
                        && (DirectoryRights.Inode.of(path).mode() & OTHERS_ENTER) == 0) {
                    throw new HostException("share " + share.name() + ": its users cannot enter " + path
                            + "; choose another directory, or run: chmod o+x " + ShellWord.of(path.toString()));
                }
                path = path.resolve(name);
                if (Files.isSymbolicLink(path)) {
                    throw new HostException("share " + share.name() + ": " + path
                            + " is a symbolic link; rights need a path without links");
                }
            }
        } catch (IOException e) {
            throw new HostException("share " + share.name() + ": cannot inspect " + path + ": " + e, e);
        }
    }

    /** Returns a warning for each directory in which something could not be given to the share's users. */
    public List<Reason> apply(List<Permissions.Directory> directories, Call call) throws HostException {
        Map<String, Long> ids = ids(directories, call);
        List<Reason> warnings = new ArrayList<>();
        for (Permissions.Directory directory : directories) {
            Share share = directory.share();
            try {
                // Even a change of mode needs room in a quota.
                new VolumeLimits(mount(share))
                        .without(
                                List.of(Path.of("/", share.directory()).normalize()),
                                () -> rights(directory, ids).apply(mount(share), repeatRights(share)))
                        .ifPresent(warnings::add);
            } catch (IOException | HostException e) {
                warnings.add(ReasonCode.RIGHTS_NOT_APPLIED.warns(
                        "share " + share.name() + ": " + e.getMessage(),
                        "remove the cause, and run: " + repeatRights(share)));
            }
        }
        return warnings;
    }

    /** The directories that differ from their rights, and those that need a password over SMB but not on the appliance. */
    public List<Reason> findings(GroupDefinition definition, Call call) throws HostException {
        Permissions permissions = new Permissions(definition);
        List<Permissions.Directory> directories = permissions.directories();
        Map<String, Long> ids = ids(directories, call);
        // A guest share or an export of the same files is reported as an exposure instead.
        Set<String> anonymous = definition.shares().stream()
                .filter(share -> share.guest() || share.protocol() == Share.Protocol.NFS)
                .map(Share::place)
                .collect(Collectors.toSet());
        List<Reason> found = new ArrayList<>();
        try {
            for (Permissions.Directory directory : directories) {
                Path path = path(directory.share());
                if (Files.isDirectory(path)
                        && !SmbModules.hasWindowsAcls(directory.share())
                        && isKnown(directory, ids)
                        && !rights(directory, ids).holds(path)) {
                    found.add(ReasonCode.RIGHTS_NOT_APPLIED.warns(
                            "the owner or mode of " + path + " differs from the rights of share "
                                    + directory.share().name(),
                            "run: " + repeatRights(directory.share())));
                }
            }
            for (Share share : definition.shares()) {
                Path path = path(share);
                if (share.protocol() == Share.Protocol.NFS
                        || share.isPerUser()
                        || Rights.isOfDomain(share.options().getOrDefault("force group", ""))
                        || permissions.around(share).isPresent()
                        || !Files.isDirectory(path)) {
                    continue;
                }
                DirectoryRights.Inode is = DirectoryRights.Inode.of(path.resolve("."));
                String remedy = "run: sfo share set " + group + " " + share.arguments()
                        + " --write '*' (this admits no further user)";
                if (is.gid() == Permissions.OWN_ACCOUNT.gid()) {
                    // A config backup from before the rights was restored, or the share around this one was removed.
                    found.add(ReasonCode.RIGHTS_NOT_APPLIED.warns(
                            "share " + share.name() + " has no rights, so its users cannot use " + path, remedy));
                } else if ((is.mode() & OTHERS_ENTER) != 0
                        && !SmbModules.hasWindowsAcls(share)
                        && share.placeAndParents().stream().noneMatch(anonymous::contains)) {
                    found.add(ReasonCode.ACCESS_OPEN.warns(
                            "every account on the appliance can read the files of share " + share.name() + " in "
                                    + path,
                            remedy));
                }
            }
        } catch (IOException e) {
            throw new HostException("cannot inspect the directories of the shares: " + e, e);
        }
        return Reason.abridged(found);
    }

    private String repeatRights(Share share) {
        Rights rights = Rights.of(share);
        String option = rights.write().isEmpty()
                ? " --read " + ShellWord.of(String.join(",", rights.read()))
                : " --write " + ShellWord.of(String.join(",", rights.write()));
        return "sfo share set " + group + " " + share.arguments() + option;
    }

    private Path mount(Share share) {
        return mountPoints.apply(share.volume());
    }

    private Path path(Share share) {
        return mount(share).resolve(share.directory());
    }

    private Map<String, Long> ids(List<Permissions.Directory> directories, Call call) throws HostException {
        return accounts.numbers(
                directories.stream()
                        .flatMap(directory -> Stream.of(owner(directory), "group " + directory.group()))
                        .collect(Collectors.toSet()),
                call);
    }

    private static String owner(Permissions.Directory directory) {
        return "user " + (directory.owner().isEmpty() ? "root" : directory.owner());
    }

    private static boolean isKnown(Permissions.Directory directory, Map<String, Long> ids) {
        return ids.containsKey("group " + directory.group());
    }

    /** Root keeps the directory of a user who does not exist yet. */
    private static DirectoryRights rights(Permissions.Directory directory, Map<String, Long> ids) throws HostException {
        if (!isKnown(directory, ids)) {
            throw new HostException("Unix group " + directory.group() + " does not exist");
        }
        return new DirectoryRights(
                directory,
                ids.getOrDefault(owner(directory), 0L).intValue(),
                ids.getOrDefault("group " + directory.group(), 0L).intValue());
    }
}
