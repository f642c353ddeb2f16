package sfo.ops.offsite.restore;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Names;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Reads off-site copies back from one kind of sync destination. */
interface CopySource {
    /** The newest copy from each job that has a manifest at this destination. */
    List<Copy> find(Call call) throws HostException;

    /** Every state that can be restored, in the order in which they were made. */
    List<Copy> states(Call call) throws HostException;

    Check check(Copy copy, Call call) throws HostException;

    /**
     * Downloads one path of a copy with the directories above it. Downloads nothing if the copy lacks the path.
     *
     * @param path relative to the copied directory; empty for all of it
     * @param into an empty directory that stands for the copied one
     */
    void fetch(Copy copy, String path, Path into, boolean acceptLoss, Cancellation cancellation, Call call)
            throws HostException;

    default void requireWhole(List<String> defects) throws HostException {
        if (!defects.isEmpty()) {
            throw new VolumeSnapshots.Refused(ReasonCode.COPY_INCOMPLETE.blocks(
                    String.join("; ", defects), "choose another state, or restore what is there with --accept-loss"));
        }
    }

    /**
     * Throws if a restore would replace data that is not visible in the volume's directory, such as an unmounted child
     * dataset.
     */
    default void requireVacant(Copy copy, String group, Volume volume, Call call) throws HostException {}

    /**
     * Where a copy is restored to.
     *
     * @param resumes whether any files there are from the same copy
     */
    record Target(GroupDefinition group, Volume volume, Path root, boolean resumes, Cancellation cancellation) {
        /** The rsync options that remove what an interrupted attempt left: temporary files, and files from another copy. */
        static final List<String> PRUNING = List.of("--delete-before", "--filter=P /lost+found", "--filter=P /data");

        List<String> options() {
            return resumes
                    ? PRUNING
                    : Stream.concat(PRUNING.stream(), Stream.of("--ignore-times"))
                            .toList();
        }

        /**
         * Creates a directory for restored files. Rejects symbolic links in the path, because a restored link could
         * lead out of the volume.
         */
        Path directory(String path) throws HostException {
            return directory(root, path);
        }

        static Path directory(Path root, String path) throws HostException {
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

    /**
     * The snapshots that services took, newest first. The times in their names are not used, because a clock can be wrong.
     *
     * @param snapshots in the order of their arrival
     */
    static List<String> newestFirst(List<String> snapshots) {
        return snapshots.stream().filter(SnapServices::isAutomatic).toList().reversed();
    }
}
