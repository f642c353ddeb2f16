package sfo.ops.volume.qemu.facts;

import java.util.Optional;
import sfo.ops.volume.DiskProbe;

/** The disk whose failure caused a volume to be cut off, until it responds again. */
public final class FailedDisk {
    private volatile Optional<DiskProbe> disk = Optional.empty();

    Optional<DiskProbe> get() {
        return disk;
    }

    void set(Optional<DiskProbe> next) {
        disk = next;
    }
}
