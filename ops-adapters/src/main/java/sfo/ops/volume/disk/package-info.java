/** Finds and remembers the errors that real I/O gets from a disk, for every kind of volume. */
@NullMarked
package sfo.ops.volume.disk;

import org.jspecify.annotations.NullMarked;
