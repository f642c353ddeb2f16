package sfo.ops.autoservice;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Destination;

/** A mounted volume whose file system takes snapshots of itself, sends them, and knows checksums of what it holds. */
public interface SnapshotVolume extends Snapshots {
    /** Folder of snapshots at the root of a volume, where its file system has no other place for them. */
    String FOLDER = ".snapshots";

    /** Where the files of a snapshot are read; empty if nowhere. */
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

    /** What speaks against sending to it. Nothing is asked of another host. */
    void check(Destination to, Call call) throws HostException;

    /** Of all whole snapshots at the destination; none if nothing was ever sent there. */
    List<String> sent(Destination to, Call call) throws HostException;

    /**
     * Sends a snapshot; it is whole at the destination when it returns.
     *
     * @param since one that is on both sides: only what changed since is sent; empty for all of it, to a destination that has
     *     nothing
     */
    void send(String name, Optional<String> since, Destination to, Call call) throws HostException;

    void removeSent(String name, Destination to, Call call) throws HostException;

    /** Renames these snapshots at the destination, so that a full copy can be sent. Returns where they are now. */
    default String setAside(List<String> names, Destination to, Call call) throws HostException {
        throw new HostException("this volume cannot send snapshot streams");
    }

    /** Reads all that is on it. What was found and mended is told; @throws HostException if there is damage */
    String scrub(Call call) throws HostException;

    /** Ends a scrub that is under way, whoever began it; nothing if none is. */
    void endScrub(Call call) throws HostException;

    /** The words before a command, for it to run where the destination is: none if that is here. */
    static List<String> at(Destination to) {
        return to.login()
                .map(login -> {
                    List<String> words = new java.util.ArrayList<>(SSH);
                    words.addAll(List.of("--", login));
                    return List.copyOf(words);
                })
                .orElse(List.of());
    }

    /** It asks nothing, and ends if the other side is gone. */
    List<String> SSH = List.of("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=15");
}
