package sfo.agent.rules.group;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** Only the primary measures a resync. A standby shows the progress from the primary's last heartbeat. */
final class ResyncRules {
    private ResyncRules() {}

    /** @param reported the mirror states of each member that is responding */
    static List<MirrorState> withPrimaryProgress(List<MirrorState> local, Map<String, List<MirrorState>> reported) {
        return local.stream()
                .map(state -> state.sync() == MirrorState.Sync.INCONSISTENT
                        ? state.withResync(primaryProgress(state, reported))
                        : state)
                .toList();
    }

    private static Optional<ResyncProgress> primaryProgress(
            MirrorState replica, Map<String, List<MirrorState>> reported) {
        return reported.values().stream()
                .flatMap(List::stream)
                .filter(other -> other.volume().equals(replica.volume())
                        && other.role() == MirrorState.Role.PRIMARY
                        && other.link().equals(replica.link()))
                .flatMap(primary -> primary.resync().stream())
                .findFirst();
    }
}
