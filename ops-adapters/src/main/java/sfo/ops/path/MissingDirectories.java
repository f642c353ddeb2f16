package sfo.ops.path;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Share;

/**
 * Creates the directories of new shares, so that the clients of a writable share can write to them. Each change is
 * flushed, because the standby cannot serve a share whose directory a power cut has lost.
 */
public final class MissingDirectories {
    private static final Pattern ONE_NAME = Pattern.compile("[A-Za-z_][\\w.-]*");
    private static final Set<PosixFilePermission> READ_ONLY = PosixFilePermissions.fromString("rwxr-xr-x");
    private static final Path TOP = Path.of("/");
    private static final int EVERYONE = 0777;
    private static final int GROUP_INHERITED = 02770;
    private static final int OWNER_ALONE = 0700;

    private MissingDirectories() {}

    /** Does not follow symbolic links, which a client may have put on the volume. */
    public static List<Path> create(List<Share> shares, Function<String, Path> mountPoints) throws HostException {
        List<Path> created = new ArrayList<>();
        try {
            create(shares, mountPoints, created);
        } catch (HostException e) {
            remove(created);
            throw e;
        }
        return created;
    }

    /** Removes what {@link #create} has returned. A directory that a client has used meanwhile stays. */
    static void remove(List<Path> created) throws HostException {
        for (Path directory : created.reversed()) {
            try (Held parent = Held.exactly(TOP, TOP.relativize(directory.resolveSibling("")), entry -> {})) {
                Path entry = parent.path().resolve(directory.getFileName());
                if (!contents(entry).hasFiles()) {
                    Files.deleteIfExists(entry);
                }
            } catch (NoSuchFileException | Held.Redirected movedByAClient) {
                // It is in use.
            } catch (IOException e) {
                throw new HostException("cannot remove " + directory + ": " + e, e);
            }
        }
    }

    static DirectoryContents contents(Path directory) {
        if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
            return DirectoryContents.MISSING;
        }
        if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            return DirectoryContents.FILES;
        }
        try (Stream<Path> entries = Files.list(directory)) {
            if (Permissions.OWN_ACCOUNT.gid() == (int) Files.getAttribute(directory, "unix:gid")) {
                return entries.findAny().isEmpty() ? DirectoryContents.MISSING : DirectoryContents.CLOSED_BY_RIGHTS;
            }
            return entries.findAny().isEmpty() ? DirectoryContents.EMPTY : DirectoryContents.FILES;
        } catch (IOException unreadable) {
            return DirectoryContents.FILES;
        }
    }

    private static void create(List<Share> shares, Function<String, Path> mountPoints, List<Path> created)
            throws HostException {
        // If a writable and a read-only share have the same directory, the writable one determines its mode.
        for (Share share :
                shares.stream().sorted(Comparator.comparing(Share::readOnly)).toList()) {
            Path mount = mountPoints.apply(share.volume());
            if (Files.isDirectory(mount.resolve(share.directory()))) {
                continue;
            }
            try {
                Held.exactly(mount, Path.of(share.directory()), entry -> createIfMissing(entry, created))
                        .close();
            } catch (FileAlreadyExistsException e) {
                throw new HostException(
                        "share " + share.name() + ": " + e.getFile()
                                + " is a file or a symbolic link; expected a directory",
                        e);
            } catch (IOException e) {
                throw new HostException(
                        "share " + share.name() + ": cannot create " + mount.resolve(share.directory()) + ": " + e, e);
            }
            open(share, mount);
        }
    }

    private static void createIfMissing(Path entry, List<Path> created) throws IOException {
        if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Path real = entry.resolveSibling("").toRealPath().resolve(entry.getFileName());
        if (Files.exists(entry, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(real.toString());
        }
        Files.createDirectory(entry);
        created.add(real);
        try (Held directory = Held.entry(entry)) {
            Files.setPosixFilePermissions(directory.path(), READ_ONLY);
            Durable.sync(directory.path());
        }
        Durable.sync(entry.resolveSibling(""));
    }

    /**
     * Opens a writable share's directory to its users, but only if it is still as {@link #create} makes it for a read-only
     * share. Anything else is the administrator's choice.
     */
    static void open(Share share, Path mountPoint) throws HostException {
        if (!share.takesWrites() || !Files.isDirectory(mountPoint.resolve(share.directory()))) {
            return;
        }
        try (Held directory = Held.exactly(mountPoint, Path.of(share.directory()), entry -> {})) {
            if (isUntouched(directory.path())) {
                makeWritable(share, directory.path());
                Durable.sync(directory.path());
            }
        } catch (Held.Redirected link) {
            // The agent did not create the link's target.
        } catch (IOException e) {
            throw new HostException(
                    "share " + share.name() + ": cannot make " + mountPoint.resolve(share.directory()) + " writable: "
                            + e,
                    e);
        }
    }

    private static boolean isUntouched(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isEmpty()
                    && Files.getPosixFilePermissions(directory).equals(READ_ONLY)
                    && Files.getOwner(directory).equals(Files.getOwner(Path.of("/proc/self")));
        }
    }

    /**
     * Makes the directory writable for the local user or group that the share names. If the share names no single local
     * user or group, makes it world-writable, so that only the share's own rules restrict writing.
     */
    private static void makeWritable(Share share, Path directory) throws IOException {
        String admitted = share.options().getOrDefault("valid users", "").strip();
        String user = share.options().getOrDefault("force user", admitted);
        String group =
                share.options().getOrDefault("force group", admitted.matches("[@+].*") ? admitted.substring(1) : "");
        PosixFileAttributeView attributes = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        UserPrincipalLookupService accounts = directory.getFileSystem().getUserPrincipalLookupService();
        int mode = EVERYONE;
        try {
            if (ONE_NAME.matcher(user).matches()) {
                attributes.setOwner(accounts.lookupPrincipalByName(user));
                mode = OWNER_ALONE;
            } else if (ONE_NAME.matcher(group).matches()) {
                attributes.setGroup(accounts.lookupPrincipalByGroupName(group));
                mode = GROUP_INHERITED;
            }
        } catch (UserPrincipalNotFoundException ofADomain) {
            mode = EVERYONE;
        }
        Files.setAttribute(directory, "unix:mode", mode);
    }
}
