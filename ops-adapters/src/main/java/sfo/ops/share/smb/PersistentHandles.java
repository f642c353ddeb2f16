package sfo.ops.share.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.ProcFs;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.MountTable;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Lets Samba on another appliance take over the persistent handles of {@link ContinuousShares}. The handle databases
 * are stored on the volume.
 *
 * <p>A handle identifies its file by device number and inode, but device numbers differ between appliances.
 * vfs_fileid(8) therefore replaces the number with the device's name from /etc/mtab. The server gets a private mtab in
 * which each device is named after its directory, which is the same on every appliance.
 */
public final class PersistentHandles {
    private static final String MODULE = "fileid";
    private static final String TYPE = "sfo";
    private static final String DIRECTORY = "handles";

    /** The lines for [global]. Samba reads "persistent handles" only when it starts. */
    static final String GLOBAL =
            "    persistent handles = yes\n    fileid:algorithm = fsname\n    fileid:fstype allow = " + TYPE + "\n";

    private PersistentHandles() {}

    public static List<Lack> lacks() {
        return InstalledModules.hasPersistentHandles() && InstalledModules.has(MODULE)
                ? List.of()
                : List.of(
                        new Lack(
                                "Samba 4.25 or later, which continuous shares need",
                                "on Debian 13, add trixie-backports to apt's sources and run apt-get install -t trixie-backports samba"));
    }

    public static boolean areUsedFor(List<Share> shares) {
        return ContinuousShares.anyIn(shares) && lacks().isEmpty();
    }

    /**
     * The share with the options to write to smb.conf. If persistent handles are used, ordinary shares load the fileid
     * module too. Otherwise they would not see the locks on files that another share also serves.
     *
     * @param used see {@link #areUsedFor}
     */
    static Share asServed(Share share, boolean used) {
        if (!used && !share.options().containsKey(ContinuousShares.OPTION)) {
            return share;
        }
        Map<String, String> options = new TreeMap<>(share.options());
        options.remove(ContinuousShares.OPTION);
        if (used) {
            options.merge(SmbModules.MODULES, MODULE, (others, module) -> others + " " + module);
        }
        if (used && ContinuousShares.isOne(share)) {
            options.put(ContinuousShares.OPTION, "yes");
            options.put("posix locking", "no");
        }
        return share.withOptions(options);
    }

    public static List<Path> databases(SmbServer resource) {
        return Stream.of("brlock", "locking", "smbXsrv_open_global")
                .map(name -> Path.of(resource.state(), DIRECTORY, name + "_persistent.tdb"))
                .toList();
    }

    /**
     * Links the handle databases on the volume into the lock directory of a stopped server. The other databases in that
     * directory change too often to be kept on the volume.
     */
    static void linkDatabases(Server server, SmbServer resource) throws HostException {
        RunFiles.folder(Path.of(resource.state(), DIRECTORY), "rwx------");
        for (Path database : databases(resource)) {
            Io.TYPED.run(
                    "cannot link " + database,
                    () -> Files.createSymbolicLink(server.file("lock").resolve(database.getFileName()), database));
        }
    }

    /** Deletes the stored handles, which must not be reclaimed after a server has run without them. */
    static void discard(SmbServer resource) throws HostException {
        RunFiles.delete(Path.of(resource.state(), DIRECTORY));
    }

    /** Writes the server's mtab, and returns the command that installs it in the server's mount namespace. */
    static List<String> prepareMtab(GroupServers servers, Server server, SmbServer resource) throws HostException {
        List<Path> volumes = resource.mounts().values().stream().map(Path::of).toList();
        Set<Path> roots = new TreeSet<>(volumes);
        StringBuilder mtab = new StringBuilder();
        for (String line : RunFiles.read(Path.of("/proc/self/mounts")).lines().toList()) {
            Path point = Path.of(ProcFs.unescape(line.split(" ", -1)[1]));
            if (volumes.stream().anyMatch(point::startsWith)) {
                // Keep the original line too, because Samba needs the real device to report quotas.
                mtab.append(line).append('\n');
                roots.add(point);
            }
        }
        for (Share share : resource.shares()) {
            subvolume(ShareDirectories.of(share, resource.mounts()), roots).ifPresent(roots::add);
        }
        for (Path root : roots) {
            String name = MountTable.escape(root.toString());
            mtab.append(name + " " + name + " " + TYPE + " defaults 0 0\n");
        }
        RunFiles.write(server.file("mtab"), mtab.toString());
        servers.script("own-etc.sh", server);
        return List.of("/bin/sh", servers.script("own-mtab.sh", server).toString());
    }

    /**
     * The btrfs subvolume that contains a directory; empty if it is already in {@code known}. A subvolume has its own
     * device number even though it is not a mount.
     */
    private static Optional<Path> subvolume(Path directory, Set<Path> known) throws HostException {
        return Io.TYPED.get("cannot inspect " + directory, () -> {
            for (Path path = directory; path != null && !known.contains(path); path = path.getParent()) {
                if (Files.isDirectory(path)
                        && !Files.getAttribute(path, "unix:dev")
                                .equals(Files.getAttribute(path.resolve(".."), "unix:dev"))) {
                    return Optional.of(path);
                }
            }
            return Optional.empty();
        });
    }
}
