package sfo.ops.volume.state;

import java.util.Optional;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** The state of a volume that has no mirror record on this appliance, for example after a reinstall. */
public final class Unrecorded {
    private Unrecorded() {}

    public static MirrorState state(String group, Volume volume) {
        return new MirrorState(
                group, volume.name(), Role.IDLE, Claim.NONE, Sync.NEW, Optional.empty(), 0, "", "not created here");
    }
}
