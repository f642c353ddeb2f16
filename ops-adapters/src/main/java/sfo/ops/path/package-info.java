/** Reaches files by paths that clients can change. Depends only on the adapter interfaces. */
@NullMarked
package sfo.ops.path;

import org.jspecify.annotations.NullMarked;
