package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.engine.Executor;

/** One operation on a DRBD volume. The metadata that it may need is {@link DrbdFacts#wroteAlone}. */
public interface Rule extends Executor.Rule<DrbdFacts, Action> {
    /** For a request that leaves nothing to decide. */
    static Rule always(Action action) {
        return facts -> facts.keep().run(action);
    }
}
