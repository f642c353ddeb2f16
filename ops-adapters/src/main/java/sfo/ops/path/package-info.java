/** Reaches files by paths that clients can change. Depends on no other package, so that every adapter can use it. */
@NullMarked
package sfo.ops.path;

import org.jspecify.annotations.NullMarked;
