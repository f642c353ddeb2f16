package sfo.ops.offsite.restore;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Names;
import sfo.protocol.model.Volume;

/** Reads off-site copies back from one kind of sync destination. */
interface CopySource {
    /** The newest copy from each auto-service that has a manifest at this destination. */
    List<Copy> find(Call call) throws HostException;

    Check check(Copy copy, Call call) throws HostException;

    /**
     * Throws if a restore would replace data that is not visible in the volume's directory, such as an unmounted child
     * dataset.
     */
    default void requireVacant(Copy copy, String group, Volume volume, Call call) throws HostException {}

    /** Where a copy is restored to, and the rsync options for that. */
    record Target(GroupDefinition group, Volume volume, Path root, List<String> options) {
        /**
         * Creates a directory for restored files. Rejects symbolic links in the path, because a restored link could
         * lead out of the volume.
         */
        Path directory(String path) throws HostException {
            Path directory = root;
            for (Path name : Path.of(Names.path(path)).normalize()) {
                directory = directory.resolve(name);
                if (Files.isSymbolicLink(directory) || directory.equals(root.resolve(".sfo"))) {
                    throw new HostException(
                            "cannot restore into " + directory + ": it is a symbolic link or belongs to the agent");
                }
                if (!Files.isDirectory(directory)) {
                    RunFiles.folder(directory, "rwxr-xr-x");
                }
            }
            return directory;
        }
    }

    /** Restores the data, and any volume secrets that the copy contains. */
    void restore(Copy copy, Target target, Call call) throws HostException;

    /** The snapshots that services took, newest first. */
    static List<String> newestFirst(List<String> snapshots) {
        return snapshots.stream()
                .filter(SnapServices::isAutomatic)
                .sorted(Comparator.comparing(SnapServices::time).reversed())
                .toList();
    }
}
