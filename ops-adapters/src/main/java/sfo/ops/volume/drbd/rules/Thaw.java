package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.protocol.model.MirrorState.Sync;

/** Ends the freeze or stall of a primary that no client can reach any more, so that its volume can be released. */
public record Thaw() implements Rule {
    @Override
    public Decision<Command> decide(DrbdFacts facts) {
        return after(facts.keep(), facts);
    }

    static Decision<Command> after(Decision<Command> earlier, DrbdFacts facts) {
        // DRBD counts the thaw as a write, but no client learns of it.
        boolean unknownToClients =
                facts.is(DrbdStatus::frozen) && facts.record().sync() == Sync.REPLICATING;
        return (unknownToClients ? earlier.set(Marker.DISCARDABLE) : earlier).run(Command.HANG_UP, Command.RESUME_IO);
    }
}
