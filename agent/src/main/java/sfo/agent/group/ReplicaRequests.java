package sfo.agent.group;

import static java.util.concurrent.CompletableFuture.completedFuture;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import sfo.agent.rules.Prerequisites;
import sfo.agent.rules.ReplicaRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.Feature;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;

/** Carries out a request to check, wipe, create or discard a replica's backing on this appliance. */
final class ReplicaRequests {
private static final Duration LIMIT = Duration.ofSeconds(30);

private ReplicaRequests() {}


    /** Carries out a request on this appliance. Blocks. */
    static void carryOut(Mirror mirror, MirrorMessage request) throws HostException {
        Call call = Call.within(LIMIT);
        if (request instanceof MirrorMessage.CreateReplica m) {
            mirror.create(m.group(), m.volume(), call);
        } else if (request instanceof MirrorMessage.PrepareReplica m) {
            switch (m.action()) {
                case CHECK -> mirror.checkBacking(m.group(), m.volume(), false, call);
                case CHECK_FOR_WIPE -> mirror.checkBacking(m.group(), m.volume(), true, call);
                case WIPE -> mirror.wipeBacking(m.group(), m.volume(), call);
                case DISCARD -> {
                    MirrorState state = mirror.state(m.group(), m.volume(), call);
                    if (state.sync() == MirrorState.Sync.NEW && !ReplicaRules.isMissing(state)) {
                        mirror.destroy(m.group(), m.volume(), call);
                    }
                }
            }
        }
    }
}
