/**
 * Hands a served group over to another member, for an undo or a move.
 *
 * <p>The giver (the active appliance) resyncs the receiver, releases all resources and prepares to receive mirrored
 * writes. It then offers a permit, which is a time-limited permission to serve. When the receiver requests the permit,
 * the giver stores it and sends it.
 *
 * <p>The handover commits when the receiver has brought up its interfaces. It fails if the receiver reports that it has
 * not done so, or if the receiver is proved down after the permit and any lease have expired. With more than two
 * voters, a majority must agree to that last outcome.
 *
 * <p>The receiver may bring up its interfaces only while the permit is valid (I1). It measures the validity from its
 * request, on its own monotonic clock. Importing a large pool outlasts a permit, so the receiver repeats its request
 * while it works. The permit is extended for as long as the two appliances can reach each other.
 */
@NullMarked
package sfo.agent.rules.member.handover;

import org.jspecify.annotations.NullMarked;
