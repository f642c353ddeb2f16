/**
 * Repairs a served volume's damaged blocks from its replica, and keeps comparisons from overwriting the only good copy.
 * It works on a {@link sfo.ops.volume.Comparison.LocalCopy}, and knows no engine.
 */
@NullMarked
package sfo.ops.volume.repair;

import org.jspecify.annotations.NullMarked;
