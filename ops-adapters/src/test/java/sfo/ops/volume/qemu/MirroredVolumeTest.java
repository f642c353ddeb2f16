package sfo.ops.volume.qemu;

import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SideBySide;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.testing.HostTest;

/** a handed its volume over to b, which mirrors back to it: both are equal. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SideBySide
@HostTest
class MirroredVolumeTest extends AdapterContract<MirroredVolume> {
    private static final Claim SECOND = claim(2, "b");

    private MirrorRig rig;
    private MirroredVolume mirrored;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        Volume volume = rig.a.volume(FileSystem.EXT4);
        rig.serving(volume, claim(1, "a"));
        rig.a.unmount(volume, claim(1, "a"));
        rig.a.in(() -> done(() -> rig.a.mirror.disconnect(GROUP, volume, call())));
        rig.b.in(() -> done(() -> rig.b.mirror.closeTarget(GROUP, volume, true, call())));
        rig.a.demote(volume, claim(1, "a"));
        Target target = rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, SECOND, true, call()));
        // a's agent would close its export when it notices that the link has ended, and the contract connects again
        rig.a.mirror.close();
        rig.b.promote(volume, SECOND);
        mirrored = new MirroredVolume(GROUP, volume, SECOND, target);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Override
    protected Adapter<MirroredVolume> adapter() {
        return new InNamespace(rig.b, rig.b.mirror.mirrored());
    }

    @Override
    protected MirroredVolume resource() {
        return mirrored;
    }

    /** It was begun, and nobody waited for it. */
    @Override
    protected void halfApply() throws Exception {
        rig.b.in(() -> done(() -> rig.b.mirror.connect(
                GROUP, mirrored.volume(), SECOND, mirrored.target(), true, Mirror.OtherSide.EQUAL, call())));
    }

    /** As by a word to QEMU. */
    @Override
    protected void takeAway() throws Exception {
        rig.b.mirror.side(GROUP, mirrored.volume().name()).jobs.endJobs(call());
    }

    private interface Act {
        void run() throws HostException;
    }

    private static Facts done(Act act) throws HostException {
        act.run();
        return Facts.NOTHING;
    }

    /** Where the agent of an appliance is. */
    private record InNamespace(MirrorRig.Appliance at, Adapter<MirroredVolume> adapter)
            implements Adapter<MirroredVolume> {
        private Facts in(Callable<Facts> work) throws HostException {
            try {
                return at.in(work);
            } catch (HostException e) {
                throw e;
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public Class<MirroredVolume> kind() {
            return adapter.kind();
        }

        @Override
        public List<Lack> lacks() {
            return adapter.lacks();
        }

        @Override
        public Facts inspect(MirroredVolume resource, Call call) throws HostException {
            return in(() -> adapter.inspect(resource, call));
        }

        @Override
        public boolean holds(MirroredVolume resource, Facts facts) {
            return adapter.holds(resource, facts);
        }

        @Override
        public void apply(MirroredVolume resource, Call call) throws HostException {
            in(() -> done(() -> adapter.apply(resource, call)));
        }

        @Override
        public void revert(MirroredVolume resource, Facts before, Call call) throws HostException {
            in(() -> done(() -> adapter.revert(resource, before, call)));
        }
    }
}
