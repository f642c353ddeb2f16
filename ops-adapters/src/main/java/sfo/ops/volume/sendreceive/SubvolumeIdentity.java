package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;

/**
 * The UUID of a volume's writable subvolume. It is stored with the agent's records, because another file system may be mounted
 * at the pool's path after a reboot.
 */
record SubvolumeIdentity(Path file) {
    /** Stored until the volume has a writable subvolume on this appliance. */
    static final String NONE = "none";

    /** The stored UUID; empty for a volume that an earlier release created. */
    Optional<String> read() throws HostException {
        try {
            return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    void write(String uuid) throws HostException {
        try {
            if (!read().equals(Optional.of(uuid))) {
                Durable.write(file, (uuid + "\n").getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    void delete() throws HostException {
        try {
            Durable.delete(file);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
    }
}
