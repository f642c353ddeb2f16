package sfo.agent.group;

import java.time.Duration;
import java.util.Optional;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** Carries out a request to check, wipe, create, grow or discard a replica's backing on this appliance. */
public final class ReplicaRequests {
    /** The work times out after this long without progress. The limit allows for an idle disk to spin up. */
    private static final Duration LIMIT = Timings.SPIN_UP.plusSeconds(30);

    private ReplicaRequests() {}

    /** Creates the Call for work on a replica's backing. Its deadline is extended while the work makes progress. */
    public static Call call(Mirror mirror, String group, Volume volume) {
        return mirror.whileProgressing(group, volume, Call.within(LIMIT));
    }

    /** Carries out a request on this appliance. Blocks. Only a DRBD survey has a result. */
    public static Optional<ManagedDrbd.Survey> carryOut(Mirror mirror, String self, MirrorMessage request, Call call)
            throws HostException {
        if (request instanceof MirrorMessage.CreateReplica m) {
            if (m.secret().isPresent()) {
                mirror.drbdProvider()
                        .storeSecret(m.group(), m.volume(), m.secret().get());
            }
            mirror.create(m.group(), m.volume(), call);
        } else if (request instanceof MirrorMessage.PrepareReplica m) {
            switch (m.action()) {
                case CHECK -> mirror.checkBacking(m.group(), m.volume(), false, call);
                case CHECK_FOR_WIPE -> mirror.checkBacking(m.group(), m.volume(), true, call);
                case WIPE -> mirror.wipeBacking(m.group(), m.volume(), call);
                case CHECK_GROWTH -> mirror.growth().check(m.group(), m.volume(), call);
                case GROW -> mirror.growth().prepare(m.group(), m.volume(), call);
                case CHECK_CONVERSION -> mirror.drbdProvider().checkConvertible(m.group(), m.volume(), call);
                case SURVEY_DRBD -> {
                    return Optional.of(
                            mirror.drbdProvider().survey(m.volume().backing().getOrDefault(self, ""), call));
                }
                case DISCARD -> {
                    MirrorState state = mirror.state(m.group(), m.volume(), call);
                    if (m.volume().managedDrbd().isPresent()) {
                        mirror.destroy(m.group(), m.volume(), call);
                        if (!ReplicaRules.isMissing(state)) {
                            mirror.wipeBacking(m.group(), m.volume(), call); // Discards the new, empty file system.
                        }
                    } else if (state.sync() == MirrorState.Sync.NEW && !ReplicaRules.isMissing(state)) {
                        mirror.destroy(m.group(), m.volume(), call);
                    }
                }
            }
        }
        return Optional.empty();
    }
}
