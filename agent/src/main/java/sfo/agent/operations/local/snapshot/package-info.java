/** The operations of {@code sfo snapshot}. */
@NullMarked
package sfo.agent.operations.local.snapshot;

import org.jspecify.annotations.NullMarked;
