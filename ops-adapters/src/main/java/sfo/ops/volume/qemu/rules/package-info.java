/**
 * The decisions of the built-in mirror, as pure functions from facts to a decision.
 * They use no I/O and no clock, so the simulator runs them against a model of QEMU.
 */
@NullMarked
package sfo.ops.volume.qemu.rules;

import org.jspecify.annotations.NullMarked;
