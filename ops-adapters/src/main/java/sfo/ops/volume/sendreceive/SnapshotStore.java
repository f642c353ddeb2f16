package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Reason;
import sfo.protocol.model.VolumeProgress;

/**
 * The local storage of a volume that is replicated by snapshots. It is writable only while this appliance is, or last
 * was, the primary. A snapshot's name ends with {@code .unfinished} until both appliances have the complete snapshot.
 * After that, it has the same name on both. Later snapshots have higher numbers.
 */
abstract class SnapshotStore {
    static final String UNFINISHED = SubvolumeTree.UNFINISHED;

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);
    /**
     * The number of snapshots to keep, so that the appliances still have a snapshot in common if the peer lacks the
     * newest.
     */
    private static final int KEPT = 3;

    private static final Pattern NAME = Pattern.compile("(\\d{8})-[0-9a-f]+");

    // --- Location and ownership

    /** The volume's directory while it is writable. */
    abstract Path path();

    /**
     * The result of inspecting the storage.
     *
     * @param missing why it is unusable, with the remedy; empty if it is usable
     * @param kept the split-brain copies that {@link #leave} has saved, oldest claim first
     */
    record Seen(String missing, List<String> kept) {
        static Seen nothing(String why) {
            return new Seen(why, List.of());
        }
    }

    /** @throws HostException if the state is unknown, because the file system is slow or busy */
    abstract Seen look(Call call) throws HostException;

    /** Whether the file system's driver is not running, and has left no mount of the volume behind. */
    boolean isStopped(Call call) throws HostException {
        return false;
    }

    /** Prepares the volume's location. Fails if it is occupied, or if its pool or parent is missing. */
    abstract void prepare(Call call) throws HostException;

    /** Removes only what {@link #prepare} created. */
    abstract void unprepare(Call call) throws HostException;

    /** Whether foreign storage occupies the volume's location. */
    abstract boolean isTaken(Call call) throws HostException;

    /** Describes what {@link #isTaken} found, and the remedy. */
    abstract Reason foreign();

    /** Fails if a foreign subvolume or dataset is in the volume's place. */
    final void requireOwn(Call call) throws HostException {
        if (isTaken(call)) {
            throw new HostException(foreign().text() + ". " + foreign().mend());
        }
    }

    /** The nested subvolumes or datasets, which replication omits. */
    abstract List<String> children(Call call) throws HostException;

    /**
     * Adopts the existing storage at the volume's location. Its data is not changed, and survives the volume's
     * destruction. Returns false if there is nothing that can be adopted.
     */
    boolean adopt(Call call) throws HostException {
        return false;
    }

    /** Whether the storage existed before it became a volume. */
    boolean isAdopted() {
        return false;
    }

    // --- The writable copy

    /** Whether a writable copy exists, including one left by a crash. */
    abstract boolean exists(Call call) throws HostException;

    /** Whether the writable copy is accessible at {@link #path}. */
    abstract boolean isSeen() throws HostException;

    /**
     * Opens the writable copy. If there is none, creates it from the last snapshot, or creates an empty copy if there
     * is no snapshot.
     */
    abstract void open(Call call) throws HostException;

    /** Completes an interrupted {@link #leave}. */
    abstract void endLeave(String as, Call call) throws HostException;

    /**
     * Discards the writes since the last snapshot. If another tool has taken a later snapshot, saves the copy as {@link
     * #leave} does.
     */
    abstract void close(String as, Call call) throws HostException;

    /** Whether the writable copy is unchanged since this snapshot. */
    abstract boolean isAsIn(String snapshot, Call call) throws HostException;

    /**
     * Removes the writable copy so that this side can become a replica. If it has changed since the last snapshot, it
     * is saved as a read-only split-brain copy. If the call is interrupted, repeat it to finish the work.
     *
     * @param as a unique suffix for the split-brain copy's name
     */
    abstract void leave(String as, Call call) throws HostException;

    /** Deletes the volume and its snapshots, but no split-brain copy or foreign storage. */
    abstract void deleteAll(Call call) throws HostException;

    // --- Snapshots. Each name is the one that both appliances use, optionally followed by UNFINISHED.

    abstract List<String> names(Call call) throws HostException;

    abstract void snapshot(String name, Call call) throws HostException;

    /** Renames a snapshot. The new name and the snapshot's data are durable on return. */
    abstract void rename(String name, String next, Call call) throws HostException;

    abstract void delete(String name, Call call) throws HostException;

    /** The send stream of a snapshot from {@link #take}; incremental if there is a {@code parent}. */
    abstract Streaming send(String name, Optional<String> parent) throws HostException;

    /** Pipes a complete stream into a command and waits for the command to end, or throws. */
    @FunctionalInterface
    interface Source {
        void into(Streaming command) throws IOException, HostException;
    }

    /** Receives a send stream. The caller must then {@link #finish} or remove the snapshot. */
    abstract void receive(String name, Source stream, Call call) throws IOException, HostException;

    /** On a primary: the bytes known to have been written since the last common snapshot. */
    long unsent(Call call) throws HostException {
        return 0;
    }

    /** The snapshots of auto-snap, which are replicated too. */
    abstract Versions versions();

    // --- Resuming an interrupted stream, where the file system supports it

    /** On a replica: the token of a partially received stream; empty if there is none. */
    String resumeToken(Call call) throws HostException {
        return "";
    }

    /** Discards the partially received stream. */
    void dropPart(Call call) throws HostException {}

    /**
     * The remainder of an interrupted stream.
     *
     * @param taken when the snapshot was taken; may be earlier than the real time, but never later
     */
    record Rest(String name, Instant taken, Streaming stream) {}

    /** On a primary: the stream that continues from a replica's token; empty if its snapshot does not exist here. */
    Optional<Rest> rest(String token, Call call) throws HostException {
        return Optional.empty();
    }

    /** The names of the completely replicated snapshots, oldest first. */
    List<String> snapshots(Call call) throws HostException {
        return names(call).stream().filter(name -> !name.endsWith(UNFINISHED)).toList();
    }

    Optional<String> last(Call call) throws HostException {
        return snapshots(call).stream().reduce((earlier, later) -> later);
    }

    /**
     * Takes an unfinished snapshot, and returns the name that it gets once it is replicated.
     *
     * @param there the peer's snapshots
     */
    String take(Collection<String> there, Call call) throws HostException {
        long highest = Stream.concat(there.stream(), names(call).stream())
                .mapToLong(SnapshotStore::number)
                .max()
                .orElse(0);
        String name = String.format(Locale.ROOT, "%08d-%s", highest + 1, RecordStamps.newSession());
        snapshot(unfinished(name), call);
        return name;
    }

    /**
     * Returns the name that the snapshot has while it is unfinished. Validates {@code name}, because it may come from
     * the peer.
     */
    static String unfinished(String name) throws HostException {
        if (!NAME.matcher(name).matches()) {
            throw new HostException(
                    "\"" + name + "\" is not a valid snapshot name: expected a name such as 00000012-5ac3f1e0");
        }
        return name + UNFINISHED;
    }

    /** Marks a snapshot as complete on both appliances. */
    void finish(String name, Call call) throws HostException {
        rename(unfinished(name), name, call);
    }

    /** Finishes the snapshots that the peer has, in case this agent died before it got the acknowledgement. */
    void finishThoseOf(List<String> there, Call call) throws HostException {
        List<String> here = names(call);
        for (String name : there) {
            if (here.contains(name + UNFINISHED)) {
                finish(name, call);
            }
        }
    }

    /**
     * On a replica: gives up the snapshots that the primary does not have, and saves their data as a split-brain copy. The
     * primary then sends its own changes.
     *
     * @param common the last snapshot that both have; empty if there is none
     * @param as the suffix for the split-brain copy's name
     */
    final void backTo(Optional<String> common, String as, Call call) throws HostException {
        List<String> all = snapshots(call);
        if (!common.stream().allMatch(all::contains)) {
            throw new HostException("cannot roll back to snapshot " + common.get()
                    + ": it does not exist on this appliance, which has " + all);
        }
        List<String> later = all.subList(common.map(all::indexOf).orElse(-1) + 1, all.size());
        if (!later.isEmpty()) {
            LOG.warn("Saving {} as a split-brain copy: the primary does not have the snapshots {}", path(), later);
            giveUp(later, common, as, call);
        }
    }

    /** Carries out {@link #backTo}. If the call is interrupted, no data is lost. */
    abstract void giveUp(List<String> later, Optional<String> common, String as, Call call) throws HostException;

    /** The number of the last complete snapshot. */
    final VolumeProgress progress(Call call) throws HostException {
        return progress(last(call).orElse(""));
    }

    static VolumeProgress progress(String snapshot) {
        return new VolumeProgress("snapshots", number(snapshot), 0);
    }

    private static long number(String snapshot) {
        Matcher name = NAME.matcher(snapshot);
        return name.matches() ? Long.parseLong(name.group(1)) : 0;
    }

    /** Deletes the snapshots of interrupted transfers. */
    void removeUnfinished(Call call) throws HostException {
        for (String name : names(call)) {
            if (name.endsWith(UNFINISHED)) {
                delete(name, call);
            }
        }
    }

    /** Deletes all but the newest snapshots. A snapshot that is in use stays until the next call. */
    void removeOld(Call call) {
        try {
            List<String> all = snapshots(call);
            for (String name : all.subList(0, Math.max(0, all.size() - KEPT))) {
                delete(name, call);
            }
        } catch (HostException e) {
            LOG.info("Cannot delete an old snapshot of {}: {}", path(), e.getMessage());
        }
    }
}
