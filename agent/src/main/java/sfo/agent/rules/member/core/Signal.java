package sfo.agent.rules.member.core;

import sfo.protocol.control.Answer;

/**
 * A notification between state machines that must not depend on each other. The router delivers it at once, within the
 * decision.
 */
public sealed interface Signal {
    /** The operation is about to end with this answer. */
    record Finishing(Answer answer) implements Signal {}

    /** The peers must be sent a heartbeat before the next tick. */
    record HeartbeatDue() implements Signal {}

    /** This appliance is about to release the group for a move or an undo. */
    record HandingOver() implements Signal {}

    /** The destination of an undo or move has become the standby. */
    record StandbyChanged(String standby) implements Signal {}
}
