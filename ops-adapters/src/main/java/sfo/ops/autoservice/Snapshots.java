package sfo.ops.autoservice;

import java.util.List;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/** Those of a volume that is served here: by its file system, or by the mirror below it. */
public interface Snapshots {
    /** Of all snapshots, whoever made them. */
    List<String> names(Call call) throws HostException;

    /** Makes a read-only one of the whole volume, which is on disk when it returns; refused if the name is taken. */
    void take(String name, Call call) throws HostException;

    void remove(String name, Call call) throws HostException;

    /** Takes away what is left of one that was cut off, if its name is such a one; most take no time, and leave nothing. */
    default void endTaking(Predicate<String> named, Call call) throws HostException {}
}
