/**
 * Runs jobs on mounted volumes, and stops them when their group is released. The agent decides when they run.
 * Volumes are accessed only through {@link sfo.ops.volume.snapshot.Place}.
 */
@NullMarked
package sfo.ops.autoservice;

import org.jspecify.annotations.NullMarked;
