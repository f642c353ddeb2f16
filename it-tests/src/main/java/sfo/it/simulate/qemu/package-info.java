/**
 * Runs the built-in mirror's rules against a model of QEMU, under every pair of faults. Each client write goes to its
 * own block, so a set of blocks or of writes is one {@code long}.
 *
 * <p>The model has one volume. It leaves out growth, hung disks, the timed write hold, and the older copy that a resync
 * keeps.
 */
@NullMarked
package sfo.it.simulate.qemu;

import org.jspecify.annotations.NullMarked;
