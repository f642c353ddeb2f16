package sfo.ops.volume.drbd;

import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.OnOwnKernel;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Promotes a DRBD replica that has lost its primary, and reverts the promotion. Needs its own kernel, with a resource
 * r0 that was in sync.
 */
@OnOwnKernel
class DrbdPrimaryTest extends CommandsContract<PrimaryVolume> {
    /**
     * The mirror records are shared by all tests, because DRBD's state also outlasts a test: it remembers a standalone
     * promotion as writes that the peer lacks.
     */
    @TempDir
    static Path records;

    private DrbdMirror mirror;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        String backing = Volume.DRBD + "r0";
        volume = Samples.volume("tank", 60 << 20, FileSystem.EXT4, Map.of("a", backing, "b", backing));
        mirror = new DrbdMirror(
                new DrbdFiles("a", Map::of, 0, false, records, records, records, Path.of("/proc/drbd")), "b", exec);
        atEnd(mirror::close);
        mirror.create(GROUP, volume, call());
    }

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return mirror.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return new PrimaryVolume(GROUP, volume, "b", claim(2, "b"));
    }

    /** The record says primary, but the DRBD resource is secondary. */
    @Override
    protected void halfApply() throws Exception {
        apply();
        run("drbdadm", "secondary", "r0");
    }

    @Override
    protected void takeAway() throws Exception {
        run("drbdadm", "down", "r0");
    }
}
