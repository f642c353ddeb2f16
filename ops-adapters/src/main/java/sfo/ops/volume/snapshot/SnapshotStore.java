package sfo.ops.volume.snapshot;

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
import sfo.ops.volume.fs.SubvolumeTree;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Reason;

/**
 * The local storage of a volume that is replicated by snapshots. It is writable only while this appliance is, or last
 * was, the primary. A snapshot has the same name on both appliances if and only if both have all of it; until then its
 * name ends with {@code .unfinished}. Later snapshots have higher numbers.
 */
abstract class SnapshotStore {
    static final String UNFINISHED = SubvolumeTree.UNFINISHED;

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);
    /** The other side may lack the last one: each keeps some that surely are on both. */
    private static final int KEPT = 3;

    private static final Pattern NAME = Pattern.compile("(\\d{8})-[0-9a-f]+");

    // --- its place

    /** The folder where it is seen while it can be written to. */
    abstract Path path();

    /**
     * What there is to see of it.
     *
     * @param missing why it cannot be used now, and what mends that; empty if all is there
     * @param kept what {@link #leave} has put beside it, oldest claim first
     */
    record Seen(String missing, List<String> kept) {
        static Seen nothing(String why) {
            return new Seen(why, List.of());
        }
    }

    /** @throws HostException if that is not known: whoever is asked is slow, or busy */
    abstract Seen look(Call call) throws HostException;

    /** Makes the place for it. Refused where something is in its place, or what has to be there anyway is not. */
    abstract void prepare(Call call) throws HostException;

    /** Takes back what {@link #prepare} made, and nothing that may have come to its place since. */
    abstract void unprepare(Call call) throws HostException;

    /** Whether somebody else made what is in its place. */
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
     * Makes the volume of what is in its place already, with all that it has: nothing of it is changed, and none of it goes when the
     * volume does. False if nothing is there, or that is not possible.
     */
    boolean adopt(Call call) throws HostException {
        return false;
    }

    /** Whether it was there before it was a volume. */
    boolean isAdopted() {
        return false;
    }

    // --- what is written to

    /** Whether there is one that can be written to, or was when this appliance ended. */
    abstract boolean exists(Call call) throws HostException;

    /** Whether it is where it can be written to, now. */
    abstract boolean isSeen() throws HostException;

    /** Lets it be written to, with what it has; else as in the last snapshot, or empty if there never was one. */
    abstract void open(Call call) throws HostException;

    /** Completes a {@link #leave} that was cut off. */
    abstract void endLeave(String as, Call call) throws HostException;

    /**
     * Gives up all that was written since the last snapshot; it is kept as by {@link #leave} where it has a later snapshot of
     * somebody else's.
     */
    abstract void close(String as, Call call) throws HostException;

    /** Whether it has nothing that this snapshot of it lacks. */
    abstract boolean isAsIn(String snapshot, Call call) throws HostException;

    /**
     * Takes it out of the way of another primary's. Where it has anything that the last snapshot lacks, it is kept beside its
     * place, read-only, until someone removes it. One that was cut off is completed by the next.
     *
     * @param as what tells it from others that are kept
     */
    abstract void leave(String as, Call call) throws HostException;

    /** Removes it with all its snapshots; what was kept stays, and what somebody else made in its place. */
    abstract void deleteAll(Call call) throws HostException;

    // --- its snapshots, by the names that both sides know, or such a name and UNFINISHED

    abstract List<String> names(Call call) throws HostException;

    abstract void snapshot(String name, Call call) throws HostException;

    /** Durable when it returns, with all that is in it. */
    abstract void rename(String name, String next, Call call) throws HostException;

    abstract void delete(String name, Call call) throws HostException;

    /** The stream of one that was {@link #take taken}, as what differs from {@code parent} if there is one. */
    abstract Streaming send(String name, Optional<String> parent) throws HostException;

    /** Gives a command all of a stream, and waits for it; or throws. */
    @FunctionalInterface
    interface Source {
        void into(Streaming command) throws IOException, HostException;
    }

    /** Takes such a stream; what is there of it afterwards is {@link #finish finished} by its caller, or removed. */
    abstract void receive(String name, Source stream, Call call) throws IOException, HostException;

    /** Of a primary: bytes that are known to have been written since the last snapshot that both sides have. */
    long unsent(Call call) throws HostException {
        return 0;
    }

    /** The snapshots of auto-snap, which are replicated too. */
    abstract Versions versions();

    // --- a stream that was cut off, where the file system can go on with one

    /** Of a replica: says how far a stream came, of which it keeps that part; empty if it keeps none. */
    String resumeToken(Call call) throws HostException {
        return "";
    }

    /** Gives that part up. */
    void dropPart(Call call) throws HostException {}

    /**
     * What is still to be sent of a snapshot.
     *
     * @param taken not later than it was
     */
    record Rest(String name, Instant taken, Streaming stream) {}

    /** Of a primary: what follows on a replica's token; empty if that is of no snapshot here. */
    Optional<Rest> rest(String token, Call call) throws HostException {
        return Optional.empty();
    }

    /** Names of those that both sides have, or had, oldest first. */
    List<String> snapshots(Call call) throws HostException {
        return names(call).stream().filter(name -> !name.endsWith(UNFINISHED)).toList();
    }

    Optional<String> last(Call call) throws HostException {
        return snapshots(call).stream().reduce((earlier, later) -> later);
    }

    /**
     * Takes one, for the other side; its name, once that has it.
     *
     * @param there those that the other side has
     */
    String take(Collection<String> there, Call call) throws HostException {
        long highest = 0;
        for (String each : Stream.concat(there.stream(), names(call).stream()).toList()) {
            Matcher number = NAME.matcher(each);
            highest = number.matches() ? Math.max(highest, Long.parseLong(number.group(1))) : highest;
        }
        String name = String.format(Locale.ROOT, "%08d-%s", highest + 1, RecordStamps.newSession());
        snapshot(unfinished(name), call);
        return name;
    }

    /** @param name perhaps as the other side says it */
    static String unfinished(String name) throws HostException {
        if (!NAME.matcher(name).matches()) {
            throw new HostException(
                    "\"" + name + "\" is not a valid snapshot name: expected a name such as 00000012-5ac3f1e0");
        }
        return name + UNFINISHED;
    }

    /** Both sides have all of it. */
    void finish(String name, Call call) throws HostException {
        rename(unfinished(name), name, call);
    }

    /** Whoever died before it heard that the other side has one, knows it now. */
    void finishThoseOf(List<String> there, Call call) throws HostException {
        List<String> here = names(call);
        for (String name : there) {
            if (here.contains(name + UNFINISHED)) {
                finish(name, call);
            }
        }
    }

    /** Of a replica: gives up what it has after that one. Its primary lacks that, and sends what it has since then itself. */
    void backTo(String name, Call call) throws HostException {
        List<String> all = snapshots(call);
        if (!all.contains(name)) {
            throw new HostException(
                    "cannot roll back to snapshot " + name + ": it does not exist on this appliance, which has " + all);
        }
        List<String> later = all.subList(all.indexOf(name) + 1, all.size());
        LOG.warn("Rolling {} back to snapshot {}: the primary does not have {}", path(), name, later);
        for (String each : later) {
            delete(each, call);
        }
    }

    /** Removes what was cut off. */
    void removeUnfinished(Call call) throws HostException {
        for (String name : names(call)) {
            if (name.endsWith(UNFINISHED)) {
                delete(name, call);
            }
        }
    }

    /** Removes all but the last ones; one that somebody reads may stay until the next time. */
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
