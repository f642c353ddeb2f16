/** Reads a DRBD volume's state, and holds what the agent remembers of it. Changes no resource and no record. */
@NullMarked
package sfo.ops.volume.drbd.facts;

import org.jspecify.annotations.NullMarked;
