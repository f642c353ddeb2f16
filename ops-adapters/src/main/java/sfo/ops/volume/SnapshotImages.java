package sfo.ops.volume;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.model.Volume;

/**
 * Snapshots taken by the mirror, for file systems that have none. Each is a mountable file {@code GROUP.VOLUME@NAME} on
 * the appliance that took it. The file is a reflink clone if the file system that holds the backing file supports that.
 * Otherwise it is a sparse copy of the volume as of the start of the copy, made while clients keep writing.
 */
public record SnapshotImages(String group, Volume volume, Path folder, Source source) implements Snapshots {
    /** Makes a point-in-time copy of a served volume, in an engine-specific way. */
    public interface Source {
        /** @param image an empty file */
        void copyTo(Backing image, Call call) throws HostException;

        /** Removes what an interrupted copy has left in the engine. */
        void abandon(Call call) throws HostException;
    }

    public Path file(String name) {
        return folder.resolve(group + "." + volume.name() + "@" + name);
    }

    @Override
    public List<String> names(Call call) throws HostException {
        return all().stream()
                .filter(name -> !name.endsWith(SplitBrainCopy.UNFINISHED))
                .toList();
    }

    private List<String> all() throws HostException {
        String prefix = file("").toString();
        return RunFiles.list(folder).stream()
                .map(Path::toString)
                .filter(file -> file.startsWith(prefix))
                .map(file -> file.substring(prefix.length()))
                .sorted()
                .toList();
    }

    @Override
    public void take(String name, Call call) throws HostException {
        endTaking(any -> true, call);
        Path unfinished = file(name + SplitBrainCopy.UNFINISHED);
        try {
            Files.createDirectories(folder);
            needRoom();
            Files.createFile(
                    unfinished, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("r--------")));
            source.copyTo(new Backing(unfinished, volume), call);
            Durable.sync(unfinished);
            Files.move(unfinished, file(name));
            Durable.sync(folder);
        } catch (IOException e) {
            throw new HostException("cannot create " + file(name) + ": " + e, e);
        } finally {
            endTaking(name::equals, Call.within(Duration.ofSeconds(30)));
        }
    }

    /**
     * Requires free space for the whole volume, even for a clone: a backing file on the same file system needs room for
     * every later write.
     */
    public void needRoom() throws HostException, IOException {
        long bytes = volume.bytes();
        long free = Files.getFileStore(folder).getUsableSpace();
        if (free < bytes + SplitBrainCopy.ROOM_LEFT) {
            throw new HostException("not enough space for a snapshot of volume " + volume.name() + ": " + (free >> 20)
                    + " MiB are free in " + folder + ", and " + ((bytes + SplitBrainCopy.ROOM_LEFT) >> 20)
                    + " MiB are needed; free up space or keep fewer snapshots");
        }
    }

    @Override
    public void endTaking(Predicate<String> named, Call call) throws HostException {
        for (String name : all()) {
            if (name.endsWith(SplitBrainCopy.UNFINISHED)
                    && named.test(name.substring(0, name.lastIndexOf(SplitBrainCopy.UNFINISHED)))) {
                source.abandon(call);
                remove(name, call);
            }
        }
    }

    @Override
    public void remove(String name, Call call) throws HostException {
        new Backing(file(name), volume).remove();
    }
}
