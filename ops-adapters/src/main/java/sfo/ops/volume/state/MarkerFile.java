package sfo.ops.volume.state;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;

/**
 * A durable flag beside a mirror record.
 *
 * @param meaning the file's content, which explains the flag to an administrator
 */
public record MarkerFile(Path file, String meaning) {
    /** Whether the marker exists. Also true if that cannot be determined. */
    public boolean isSet() {
        return !Files.notExists(file);
    }

    public void set() throws HostException {
        Io.TERSE.run("cannot write " + file, () -> {
            if (!Files.exists(file)) {
                Durable.write(file, (meaning + "\n").getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    public void clear() throws HostException {
        if (isSet()) {
            StateFiles.delete(file);
        }
    }
}
