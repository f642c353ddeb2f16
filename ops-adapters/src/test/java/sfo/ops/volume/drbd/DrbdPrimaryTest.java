package sfo.ops.volume.drbd;

import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** A replica on DRBD that lost its primary is promoted, and put back. It needs a kernel of its own, and a resource r0 that was equal. */
@Timeout(120)
@OnOwnKernel
class DrbdPrimaryTest extends CommandsContract<PrimaryVolume> {
    /** Of all tests: for DRBD, a volume that was promoted once alone has writes that its other side lacks. */
    @TempDir
    static Path records;

    private DrbdMirror mirror;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        String backing = Volume.DRBD + "r0";
        volume = new Volume(
                "tank",
                60 << 20,
                FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7900,
                Map.of("a", backing, "b", backing));
        mirror = new DrbdMirror(records, "b", exec);
        mirror.create(GROUP, volume, call());
    }

    @AfterEach
    void end() throws Exception {
        if (mirror != null) {
            mirror.close();
        }
    }

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return mirror.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return new PrimaryVolume(GROUP, volume, "b", claim(2, "b"));
    }

    /** The record says primary, and the kernel knows nothing of it. */
    @Override
    protected void halfApply() throws Exception {
        apply();
        exec.need(call(), "drbdadm", "secondary", "r0");
    }

    @Override
    protected void takeAway() throws Exception {
        exec.need(call(), "drbdadm", "down", "r0");
    }
}
