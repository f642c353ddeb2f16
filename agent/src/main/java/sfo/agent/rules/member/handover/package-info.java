/**
 * Hands a served group over to another member, for an undo or a move.
 *
 * <p>The giver resyncs the receiver and releases all resources. It prepares to receive mirrored writes, offers a
 * permit, receives the request for it, stores it and sends it. It then waits until the receiver has opened its
 * interfaces (the commit point), reports that it has not, or is proved down after the permit and any lease have expired.
 * With more than two voters, a majority must agree to that last outcome.
 *
 * <p>The receiver may open only while the permit is valid by its own monotonic clock, counted from its request (I1).
 * Importing a large pool takes longer than that, so the receiver repeats its request while it works, and the permit is
 * extended for as long as the two appliances can reach each other.
 */
@NullMarked
package sfo.agent.rules.member.handover;

import org.jspecify.annotations.NullMarked;
