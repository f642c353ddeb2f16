package sfo.ops.volume.qemu.provisioning;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.volume.qemu.daemon.FuseExport;

/** What this appliance needs to present a volume to its host. */
public record FrontEndNeeds(FuseExport fuse, boolean kernelNbd) {
    /** The missing prerequisites of the kernel's NBD client. Without it, volumes are served through FUSE. */
    public static List<Lack> nbdLacks() {
        return Tools.lacks(Map.of("modprobe", "kmod"), false, "nbd");
    }

    /**
     * Reports a missing prerequisite if QEMU lacks FUSE exports and the volume needs them. A ZFS pool always needs
     * FUSE. Other volumes need it only if the kernel's NBD client cannot be used.
     */
    public Optional<Lack> fuseLack(boolean pool) {
        return fuse.lack().filter(lack -> pool || !kernelNbd || !nbdLacks().isEmpty());
    }

    public void needFrontEnd(boolean pool) throws HostException {
        Optional<Lack> lack = fuseLack(pool);
        if (lack.isPresent()) {
            throw new HostException("this appliance lacks " + lack.get().what() + ": "
                    + lack.get().mend());
        }
    }
}
