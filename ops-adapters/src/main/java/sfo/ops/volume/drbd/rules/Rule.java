package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.engine.Executor;

/** One operation on a DRBD volume. The metadata that it may need is {@link DrbdFacts#wroteAlone}. */
public interface Rule extends Executor.Rule<DrbdFacts, Command> {}
