package sfo.ops.volume.snapshot;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;

/** A mounted volume whose file system can take and send snapshots, and checksums its data. */
public interface SnapshotVolume extends Snapshots {
    /** The snapshot directory at a volume's root, for file systems without a place of their own for snapshots. */
    String FOLDER = ".snapshots";

    /** The group of {@link #FOLDER}. No account has it; guard-shares.c gives it to Samba's sessions, for Previous Versions. */
    int FOLDER_GROUP = 69_998;

    /** The directory with a snapshot's files; empty if they are not accessible. */
    Optional<Path> folder(String name);

    /**
     * A subvolume or dataset nested in the volume.
     *
     * @param path where it belongs, relative to the volume's root; empty if it has no place in the directory tree
     * @param visible whether its files can be read at that path
     */
    record Child(String name, Optional<String> path, boolean visible) {}

    /** The children at every depth, without the volume's own snapshots. */
    default List<Child> children(Call call) throws HostException {
        return List.of();
    }

    /** See {@link CopyManifest#datasets}. */
    default Map<String, String> mountedDatasets(Call call) throws HostException {
        return Map.of();
    }

    /** Validates the destination without contacting another host. */
    void check(Destination to, Call call) throws HostException;

    /** The names of the complete snapshots at the destination, in the order of their arrival. */
    List<String> sent(Destination to, Call call) throws HostException;

    /** The snapshots that the next incremental send needs, given one that both ends have. */
    default List<String> bases(String since, Destination to, Call call) throws HostException {
        return List.of(since);
    }

    /**
     * Sends a snapshot, and returns when the destination has all of it.
     *
     * @param since the common base of an incremental send; empty for a full send to an empty destination
     */
    void send(String name, Optional<String> since, Destination to, Call call) throws HostException;

    /** A send has failed on data that cannot be read, and can be repeated after an {@link #edit}. */
    final class Unreadable extends HostException {
        private static final long serialVersionUID = 1L;

        public Unreadable(String message) {
            super(message);
        }
    }

    /** A change to the files of a snapshot. */
    @FunctionalInterface
    interface Edit {
        void apply(Path root) throws HostException;
    }

    /**
     * Changes a snapshot that has not been sent yet.
     *
     * @param files those that the edit changes in nested subvolumes
     */
    default void edit(String name, List<Path> files, Edit edit, Call call) throws HostException {
        throw new HostException("the snapshots of this volume cannot be changed");
    }

    /** Attaches the manifest to a sent snapshot, if the snapshot's files cannot be read at the destination. */
    default void describeSent(String name, CopyManifest manifest, Destination to, Call call) throws HostException {}

    void removeSent(String name, Destination to, Call call) throws HostException;

    /** Renames these snapshots at the destination, so that a full copy can be sent. Returns where they are now. */
    default String setAside(List<String> names, Destination to, Call call) throws HostException {
        throw new HostException("this volume cannot send snapshot streams");
    }

    /**
     * Verifies all data, and returns a summary of what was found and repaired.
     *
     * @throws HostException if there is damage
     */
    String scrub(Call call) throws HostException;

    /** Cancels any running scrub, whoever started it. */
    void endScrub(Call call) throws HostException;

    /** The prefix that runs a command on the destination's host; empty for a local destination. */
    static List<String> at(Destination to) {
        return to.login()
                .map(login -> {
                    List<String> words = new java.util.ArrayList<>(SSH);
                    words.addAll(List.of("--", login));
                    return List.copyOf(words);
                })
                .orElse(List.of());
    }

    /** An ssh command that never prompts, and exits if the server stops responding. */
    List<String> SSH = List.of("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=15");
}
