package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Lets the held writes of this link complete (ADR 0011). The agents connect the resource again, under a new link.
 *
 * @param discardable whether no client can learn of these writes
 */
public record WriteRelease(String link, boolean discardable) implements Rule {
    @Override
    public Decision<Command> decide(DrbdFacts facts) {
        Decision<Command> decision = facts.keep();
        MirrorRecord record = facts.record();
        if (!facts.is(DrbdStatus::frozen) || !record.session().equals(link)) {
            return decision;
        }
        if (discardable && record.sync() == Sync.REPLICATING) {
            decision = decision.set(Marker.DISCARDABLE);
        } else if (!facts.has(Marker.DISCARDABLE)) {
            record = facts.entering(record.role(), Sync.SOLO);
        }
        return decision.store(record)
                .run(Command.HANG_UP, Command.RESUME_IO)
                .store(record.linked("", "", Optional.empty()))
                .run(Command.DISABLE_HOLD);
    }
}
