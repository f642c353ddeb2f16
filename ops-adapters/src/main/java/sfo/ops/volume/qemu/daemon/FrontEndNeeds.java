package sfo.ops.volume.qemu.daemon;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;

/** What this appliance needs to present a volume to its host. */
public final class FrontEndNeeds {
    private final Exec exec;
    private final boolean kernelNbd;

    /** The modification time of the QEMU binary that was last found to support FUSE exports. */
    private volatile long confirmed = -1;

    public FrontEndNeeds(Exec exec, boolean kernelNbd) {
        this.exec = exec;
        this.kernelNbd = kernelNbd;
    }

    /** The missing prerequisites for serving a volume that has no pool. */
    public List<Lack> lacks() {
        Map<String, String> tools = Map.of(
                "qemu-storage-daemon", "qemu-system-common",
                "qemu-io", "qemu-utils",
                "setsid", "util-linux",
                "blkid", "util-linux",
                "wipefs", "util-linux");
        return Stream.concat(Tools.lacks(tools, true).stream(), fuseLack(false).stream())
                .toList();
    }

    /** The missing prerequisites of the kernel's NBD client. Without it, volumes are served through FUSE. */
    public static List<Lack> nbdLacks() {
        return Tools.lacks(Map.of("modprobe", "kmod"), false, "nbd");
    }

    /**
     * Reports a missing prerequisite if QEMU lacks FUSE exports and the volume needs them. A ZFS pool always needs
     * FUSE. Other volumes need it only if the kernel's NBD client cannot be used.
     */
    public Optional<Lack> fuseLack(boolean pool) {
        return fuseExportLack().filter(lack -> pool || !kernelNbd || !nbdLacks().isEmpty());
    }

    public void needFrontEnd(boolean pool) throws HostException {
        Optional<Lack> lack = fuseLack(pool);
        if (lack.isPresent()) {
            throw new HostException("this appliance lacks " + lack.get().what() + ": "
                    + lack.get().mend());
        }
    }

    /** Some distributions leave the FUSE export out. Empty if QEMU is not installed at all, which is reported separately. */
    private Optional<Lack> fuseExportLack() {
        long modified = Exec.find(StorageDaemon.TOOL)
                .map(tool -> tool.toFile().lastModified())
                .orElse(confirmed);
        if (modified == confirmed) {
            return Optional.empty();
        }
        try {
            if (!exec.need(Call.within(Duration.ofSeconds(10)), StorageDaemon.TOOL, "--help")
                    .contains("fuse")) {
                return Optional.of(new Lack(
                        "the FUSE export of " + StorageDaemon.TOOL, "install a QEMU built with --enable-fuse"));
            }
            confirmed = modified;
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(new Lack("a working " + StorageDaemon.TOOL, "reinstall QEMU (" + e.getMessage() + ")"));
        }
    }
}
