package sfo.ops.api;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;

/** The snapshots on one host. Methods block. They name a snapshot by its {@link SnapshotView#id}. */
public interface VolumeSnapshots {
    /** A refusal that has a reason code. Nothing was changed. */
    final class Refused extends HostException {
        private static final long serialVersionUID = 1L;
        private final transient Reason reason;

        public Refused(Reason reason) {
            super(reason.text() + "; " + reason.mend());
            this.reason = reason;
        }

        public Reason reason() {
            return reason;
        }
    }

    /** Where the files go that a restore needs from another host. */
    interface Download {
        /** An empty directory that stands for the volume's root. */
        Path directory();

        Call call();

        /** Throws once the download must end. */
        void check() throws HostException;
    }

    /** Downloads the files that a restore needs. */
    @FunctionalInterface
    interface Fetch {
        void run(Download download) throws HostException;
    }

    /** Reads the result of {@link #readPart} from another appliance. */
    @FunctionalInterface
    interface RemoteParts {
        byte[] read(long offset) throws HostException;
    }

    /** This host's images, and the snapshots on the volume if it is mounted here. Oldest first. */
    List<SnapshotView> list(String group, Volume volume, Call call) throws HostException;

    /** Like {@link #list}, with the sizes that can be measured in time and the paths of undo snapshots. */
    default List<SnapshotView> listInDetail(String group, Volume volume, Call call) throws HostException {
        return list(group, volume, call);
    }

    /** The next part of the requested archive; empty at its end. */
    default byte[] readPart(ImagePartRequest request) throws HostException {
        throw new HostException("this host cannot exchange files with another");
    }

    /** Copies an image to this host, from the parts of an archive of the image file. */
    default void receiveImage(String group, String volume, String id, RemoteParts parts) throws HostException {
        throw new HostException("this host cannot exchange files with another");
    }

    /** Unpacks the archive of a path in an image. */
    default Fetch unpacking(RemoteParts parts) throws HostException {
        throw new HostException("this host cannot exchange files with another");
    }

    /**
     * Like {@link #restore}, but first downloads the files to the volume, so that a survivor can continue.
     *
     * @param source names the files in messages
     * @param dryRun whether to return only a {@link SnapshotRestore.Preview}
     */
    default Answer restoreFetched(
            SnapshotRestore request, String source, Fetch fetch, boolean dryRun, Consumer<Progress> progress)
            throws HostException {
        throw new HostException("this host cannot exchange files with another");
    }

    /** Lists a directory of a snapshot, without following symbolic links. */
    default SnapshotDirectory browse(BrowseRequest request) throws HostException {
        throw new HostException("this host cannot list the files of a snapshot");
    }

    void create(String group, String volume, String id) throws HostException;

    /** Refused while the snapshot is mounted, or a restore needs it. */
    void destroy(String group, String volume, String id) throws HostException;

    /** Mounts the snapshot read-only until the volume is released, and returns where. */
    Path mount(String group, String volume, String id) throws HostException;

    void unmount(String group, String volume, String id) throws HostException;

    /** Runs the checks of {@link #restore}, and changes no data. */
    SnapshotRestore.Preview preview(SnapshotRestore request) throws HostException;

    /**
     * Starts a restore, or resumes it if the same restore is unfinished. After an interruption, whichever host serves
     * the volume finishes the restore.
     */
    Answer restore(SnapshotRestore request, Consumer<Progress> progress) throws HostException;

    /** Ends an unfinished restore, and serves the data as it is. Returns false if there is none. */
    boolean abandon(String group, String volume) throws HostException;

    /** The restores of a volume; empty unless it is mounted here. */
    List<Views.SagaView> history(String group, String volume) throws HostException;

    /** The snapshot lacks the path, but has one that looks the same. Nothing has been changed. */
    final class OtherSpelling extends HostException {
        private static final long serialVersionUID = 1L;

        public final String path;

        public OtherSpelling(String path) {
            super("the snapshot spells this path " + path);
            this.path = path;
        }
    }
}
