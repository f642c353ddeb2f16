package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Permissions;

/**
 * A request to restore from a snapshot. The request is stored on the volume. Paths begin with a slash, which is the
 * volume's root.
 *
 * @param snapshot the snapshot's {@link SnapshotView#id}
 * @param to the destination; equal to {@code path} for a restore in place
 * @param resources the paths of the volume's shares and LUNs, by resource name
 * @param lunBytes the sizes of the LUNs, by path
 * @param skipped the resources that the operator has left out of service
 * @param acceptLoss whether to go ahead if there is no room to save what is replaced
 * @param uncheckedMembers true if a member did not answer, so it might be running a release that ignores the restore
 * @param ignoreInitiators whether to replace a LUN although initiators are logged in
 * @param source what the operator named, if the snapshot stands for files that were fetched from another host
 * @param rights the directories that get their shares' current permissions, in place of those of the snapshot's time
 */
public record SnapshotRestore(
        String group,
        String volume,
        String snapshot,
        String path,
        String to,
        Map<String, String> resources,
        Map<String, Long> lunBytes,
        List<String> skipped,
        List<String> units,
        boolean acceptLoss,
        boolean uncheckedMembers,
        Claim claim,
        Requests.Operator by,
        boolean ignoreInitiators,
        Optional<String> source,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<Permissions.Directory> rights) {
    /** The same request, for the files that are fetched under this name. */
    public SnapshotRestore fetching(String id, String from) {
        return new SnapshotRestore(
                group,
                volume,
                id,
                path,
                to,
                resources,
                lunBytes,
                skipped,
                units,
                acceptLoss,
                uncheckedMembers,
                claim,
                by,
                ignoreInitiators,
                Optional.of(from),
                rights);
    }

    /** The first of the paths that a restore writes and deletes, from the volume's root and without the leading slash. */
    public record Names(List<String> written, List<String> deleted) {
        public static final int MOST = 200;
    }

    /** The entries of a volume's root that a restore never touches. */
    public static final List<String> INTERNAL =
            List.of(".sfo", ".snapshots", ".zfs", "lost+found", "aquota.user", "aquota.group");

    /**
     * What a restore would do.
     *
     * @param written the number of files and directories that the restore creates or changes
     * @param stops the shares and LUNs that are offline during the restore
     * @param kept the paths that the snapshot lacks, and that stay as they are
     * @param replaces whether the destination exists
     * @param saves whether the restore first saves the data that it replaces
     * @param earlierVolume whether the snapshot is of a destroyed volume with the same name
     * @param oneFile whether one file is replaced in a single step, while its shares are served
     */
    public record Preview(
            long written,
            long deleted,
            List<String> stops,
            List<String> kept,
            boolean replaces,
            boolean saves,
            boolean earlierVolume,
            boolean oneFile,
            Optional<Names> names) {

        public boolean changesNothing() {
            return written + deleted == 0;
        }
    }

    /** @param undo the command that undoes the restore */
    public record Result(Preview changes, Optional<String> undo, Views.SagaView operation) {}
}
