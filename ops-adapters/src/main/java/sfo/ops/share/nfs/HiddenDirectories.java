package sfo.ops.share.nfs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * The directories in the root of a volume or a snapshot that an export of that root does not serve. NFS-Ganesha leaves
 * them out, through {@code access.c}. The kernel server covers each with an empty file system.
 */
public final class HiddenDirectories {
    private HiddenDirectories() {}

    /** The names that the share hides, whether they exist or not. */
    static List<String> in(Share share) {
        Path directory = directory(share);
        boolean isSnapshot = directory.startsWith(SnapshotVolume.FOLDER) && directory.getNameCount() == 2;
        return directory.toString().isEmpty() || isSnapshot ? Share.VOLUMES_OWN : List.of();
    }

    /** Whether the share contains every snapshot, including those that are taken later. */
    static boolean isAboveSnapshots(Share share) {
        return directory(share).equals(Path.of(SnapshotVolume.FOLDER));
    }

    private static Path directory(Share share) {
        return Path.of(share.directory()).normalize();
    }

    /** The paths that the server hides, whether they exist or not. */
    public static List<Path> of(NfsServer server) throws HostException {
        List<Path> paths = new ArrayList<>();
        for (Share share : server.shares()) {
            for (String name : in(share)) {
                paths.add(ShareDirectories.of(share, server.mounts())
                        .resolve(name)
                        .normalize());
            }
        }
        return paths;
    }

    /** The names that stay visible, because clients pass through them to the mount path of a nested export. */
    static Set<String> shown(List<NfsExport> exports) {
        return exports.stream()
                .filter(outer -> !in(outer.share()).isEmpty())
                .flatMap(outer -> outer.paths().stream())
                .flatMap(root -> Share.VOLUMES_OWN.stream()
                        .filter(name -> !name.equals(Share.RECORDS)
                                && exports.stream()
                                        .flatMap(inner -> inner.paths().stream())
                                        .anyMatch(path -> Path.of(path).startsWith(Path.of(root, name)))))
                .collect(Collectors.toSet());
    }

    /** Passes {@link #shown} to NFS-Ganesha's library. */
    static void markShown(Server server, NfsServer resource) throws HostException {
        Set<String> shown = shown(NfsConf.decode(resource.shares()));
        for (String name : Share.VOLUMES_OWN) {
            if (shown.contains(name)) {
                RunFiles.write(server.file("shown/" + name), "");
            } else {
                RunFiles.delete(server.file("shown/" + name));
            }
        }
    }
}
