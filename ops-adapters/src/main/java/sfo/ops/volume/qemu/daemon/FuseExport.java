package sfo.ops.volume.qemu.daemon;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;

/** Finds out whether the installed QEMU has the FUSE export, which some distributions leave out. */
public final class FuseExport {
    private final Exec exec;

    /** The modification time of the QEMU binary that was last found to support FUSE exports. */
    private volatile long confirmed = -1;

    public FuseExport(Exec exec) {
        this.exec = exec;
    }

    /** Reports a missing FUSE export. Empty if QEMU is not installed at all, which is reported separately. */
    public Optional<Lack> lack() {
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
