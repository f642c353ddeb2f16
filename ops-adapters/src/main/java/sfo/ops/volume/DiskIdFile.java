package sfo.ops.volume;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.volume.state.StateFiles;

/** The identity of a shared disk or DRBD backing device, stored as {@code VOLUME.disk-id} beside the mirror record. */
public record DiskIdFile(Path path) {
    /**
     * Identifies a disk.
     *
     * @param uuid the UUID of the file system or pool
     * @param wwid the hardware ID, which distinguishes a disk from its clones; empty if unknown
     */
    public record Id(String uuid, String wwid) {}

    public static DiskIdFile of(Path data, String group, String volume) {
        return new DiskIdFile(data.resolve(group).resolve(volume + ".disk-id"));
    }

    public Optional<Id> read() throws HostException {
        if (!Files.exists(path)) {
            return Optional.empty();
        }
        try {
            Map<String, String> tags = DiskContent.tags(Files.readString(path));
            String uuid = tags.getOrDefault("UUID", "");
            if (uuid.isEmpty()) {
                throw new IOException("expected a line UUID=...");
            }
            return Optional.of(new Id(uuid, tags.getOrDefault("WWID", "")));
        } catch (IOException e) {
            throw new HostException(
                    "cannot read " + path + ": " + e.getMessage()
                            + ". Verify the volume's disk with lsblk -f, then run: rm " + path,
                    e);
        }
    }

    public void write(Id id) throws HostException {
        Io.TERSE.run(
                "cannot write " + path,
                () -> Durable.write(
                        path, ("UUID=" + id.uuid() + "\nWWID=" + id.wwid() + "\n").getBytes(StandardCharsets.UTF_8)));
    }

    public void delete() throws HostException {
        if (Files.exists(path)) {
            StateFiles.delete(path);
        }
    }
}
