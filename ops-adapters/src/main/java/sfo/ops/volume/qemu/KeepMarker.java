package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;

/** The file {@code VOLUME.keep} beside the mirror record. While it exists, the backing is neither formatted nor deleted. */
record KeepMarker(Path file) {
    static KeepMarker of(QemuMirror mirror, QemuVolume side) {
        return new KeepMarker(mirror.records().resolve(side.group).resolve(side.name + ".keep"));
    }

    /** Also true if that cannot be determined. */
    boolean isSet() {
        return !Files.notExists(file);
    }

    void set() throws HostException {
        try {
            Durable.write(file, "The agent did not create this volume's data.\n".getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    void clear() throws HostException {
        try {
            Durable.delete(file);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
    }
}
