package sfo.ops.volume.qemu;

import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.testing.HostTest;

/** Appliance a has handed its volume over to b, which mirrors back to it. The replicas start out equal. */
@HostTest
class MirroredVolumeTest extends AdapterContract<MirroredVolume> {
    private static final Claim SECOND = claim(2, "b");

    private final MirrorPair pair = new MirrorPair(this);
    private MirroredVolume mirrored;

    @BeforeEach
    void start() throws Exception {
        Volume volume = MirrorPair.volume(FileSystem.EXT4);
        pair.serve(volume, claim(1, "a"));
        pair.a.unmount(volume, claim(1, "a"));
        pair.a.disconnect(volume);
        pair.b.closeTarget(volume, true);
        pair.a.demote(volume, claim(1, "a"));
        Target target = pair.a.openTarget(volume, SECOND, true);
        // Stop a's agent. It would close its export after a disconnect, and the contract tests could not reconnect.
        pair.a.mirror.close();
        pair.b.promote(volume, SECOND);
        mirrored = new MirroredVolume(GROUP, volume, SECOND, target);
    }

    @Override
    protected Adapter<MirroredVolume> adapter() {
        return new InNamespace(pair.b, pair.b.mirror.mirrored());
    }

    @Override
    protected MirroredVolume resource() {
        return mirrored;
    }

    /** Starts the mirror without waiting for it. */
    @Override
    protected void halfApply() throws Exception {
        pair.b.connect(mirrored.volume(), SECOND, mirrored.target(), true, Mirror.OtherSide.EQUAL);
    }

    /** Cancels the mirror job directly in QEMU. */
    @Override
    protected void takeAway() throws Exception {
        new VolumeParts(pair.b.mirror, GROUP, mirrored.volume().name()).jobs.endJobs(call());
    }

    /** Calls the adapter in an appliance's network namespace. */
    private record InNamespace(MirrorPair.Appliance at, Adapter<MirroredVolume> adapter)
            implements Adapter<MirroredVolume> {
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
            return at.get(() -> adapter.inspect(resource, call));
        }

        @Override
        public boolean holds(MirroredVolume resource, Facts facts) {
            return adapter.holds(resource, facts);
        }

        @Override
        public void apply(MirroredVolume resource, Call call) throws HostException {
            at.act(() -> adapter.apply(resource, call));
        }

        @Override
        public void revert(MirroredVolume resource, Facts before, Call call) throws HostException {
            at.act(() -> adapter.revert(resource, before, call));
        }
    }
}
