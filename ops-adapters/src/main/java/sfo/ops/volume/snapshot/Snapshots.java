package sfo.ops.volume.snapshot;

import java.util.List;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/** The snapshots of a served volume, taken by its file system or by the mirror below it. */
public interface Snapshots {
    /** The names of all snapshots, whoever took them. */
    List<String> names(Call call) throws HostException;

    /** Takes a durable, read-only snapshot of the whole volume. Fails if the name is in use. */
    void take(String name, Call call) throws HostException;

    void remove(String name, Call call) throws HostException;

    /** Removes the remains of interrupted snapshots with matching names. Atomic snapshots leave none. */
    default void endTaking(Predicate<String> named, Call call) throws HostException {}
}
