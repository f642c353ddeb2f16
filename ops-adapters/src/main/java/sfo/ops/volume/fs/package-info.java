/** Creates, checks, mounts and snapshots the file system or pool on a volume. Depends on no back end. */
@NullMarked
package sfo.ops.volume.fs;

import org.jspecify.annotations.NullMarked;
