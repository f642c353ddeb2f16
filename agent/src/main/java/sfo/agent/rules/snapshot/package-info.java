/** Decisions about the snapshots of volumes. */
@NullMarked
package sfo.agent.rules.snapshot;

import org.jspecify.annotations.NullMarked;
