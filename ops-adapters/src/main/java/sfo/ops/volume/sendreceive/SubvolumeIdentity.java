package sfo.ops.volume.sendreceive;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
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
        return Io.TERSE.get(
                "cannot read " + file,
                () -> Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty());
    }

    void write(String uuid) throws HostException {
        Io.TERSE.run("cannot write " + file, () -> {
            if (!read().equals(Optional.of(uuid))) {
                Durable.write(file, (uuid + "\n").getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    void delete() throws HostException {
        Io.TERSE.run("cannot remove " + file, () -> Durable.delete(file));
    }
}
