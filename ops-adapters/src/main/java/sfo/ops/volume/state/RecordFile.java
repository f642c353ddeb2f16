package sfo.ops.volume.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;

/** The on-disk record of one volume and, next to it, the time when its mirror link was last seen alive. Thread-safe. */
public final class RecordFile {
    public final String group;
    public final String volume;
    private final Path file;
    private final Path seen;
    private @Nullable MirrorRecord record;

    /** @param folder the directory of the group's records */
    public RecordFile(String group, String volume, Path folder) {
        this.group = group;
        this.volume = volume;
        this.file = folder.resolve(volume + ".json");
        this.seen = folder.resolve(volume + ".seen");
    }

    /** "GROUP/VOLUME", as in messages. */
    public String name() {
        return group + "/" + volume;
    }

    /** A file of this volume beside its record. */
    public Path sibling(String extension) {
        return file.resolveSibling(volume + "." + extension);
    }

    /** The records of all volumes, in a directory with one subdirectory per group. */
    public static List<RecordFile> all(Path data) throws HostException {
        List<RecordFile> found = new ArrayList<>();
        if (!Files.isDirectory(data)) {
            return found;
        }
        try (DirectoryStream<Path> groups = Files.newDirectoryStream(data, Files::isDirectory)) {
            for (Path group : groups) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(group, "*.json")) {
                    for (Path file : files) {
                        String volume = String.valueOf(file.getFileName()).replaceFirst("\\.json$", "");
                        found.add(new RecordFile(String.valueOf(group.getFileName()), volume, group));
                    }
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            throw new HostException("cannot list the volumes recorded in " + data + ": " + e.getMessage(), e);
        }
        return found;
    }

    public synchronized Optional<MirrorRecord> record() throws HostException {
        if (record == null && Files.exists(file)) {
            try {
                record = Json.read(Files.readString(file), MirrorRecord.class);
            } catch (IOException | UncheckedIOException e) {
                throw new HostException(
                        "cannot read the record of volume " + volume + ", " + file + ": " + e.getMessage()
                                + "; move the file away and resync the volume from the other appliance",
                        e);
            }
        }
        return Optional.ofNullable(record);
    }

    public MirrorRecord need() throws HostException {
        return record().orElseThrow(() -> new HostException("volume " + volume + " of group " + group
                + " was never created on this appliance; on the active appliance, run: sfo status " + group));
    }

    /** Stores the record durably. Call this before making the change that it describes. */
    public synchronized void save(MirrorRecord next) throws HostException {
        if (next.equals(record)) {
            return;
        }
        Io.TERSE.run("cannot write " + file, () -> Durable.write(file, Json.bytes(next)));
        record = next;
    }

    public synchronized void forget() throws HostException {
        Io.TERSE.run("cannot remove " + file, () -> {
            Durable.delete(file);
            Files.deleteIfExists(seen);
        });
        record = null;
    }

    /**
     * Records that the link is alive, without an fsync. Losing the timestamp in a power cut is safe, because that only
     * makes the replica look older than it is.
     */
    public void alive(Instant when) throws HostException {
        Io.TERSE.run("cannot touch " + seen, () -> {
            if (!Files.exists(seen)) {
                Files.createFile(seen);
            }
            Files.setLastModifiedTime(seen, FileTime.from(when));
        });
    }

    /** When the link was last seen alive. The replicas may differ from then on. */
    public Instant lastAlive(MirrorRecord now) {
        try {
            Instant last = Files.getLastModifiedTime(seen).toInstant();
            return last.isAfter(now.since()) ? last : now.since();
        } catch (IOException neverLinked) {
            return now.since();
        }
    }

    public MarkerFile marker(Marker marker) {
        return new MarkerFile(sibling(marker.extension), marker.meaning);
    }

    public boolean has(Marker marker) {
        return marker(marker).isSet();
    }

    /** The directory of the group's records. */
    public Path folder() {
        return file.resolveSibling("");
    }

    @Override
    public String toString() {
        return name();
    }
}
