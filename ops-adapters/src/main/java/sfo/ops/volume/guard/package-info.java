/**
 * Keeps other programs away from a backing, and detects the changes that they make nevertheless. Depends on no back
 * end.
 */
@NullMarked
package sfo.ops.volume.guard;

import org.jspecify.annotations.NullMarked;
