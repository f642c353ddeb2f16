/**
 * Decides which copy of a DRBD volume is current, and what may be done with it. A {@link sfo.ops.volume.drbd.rules.Rule}
 * turns facts into a decision. It does no I/O and reads no clock, so that a model of the kernel can run it.
 */
@NullMarked
package sfo.ops.volume.drbd.rules;

import org.jspecify.annotations.NullMarked;
