/** Reads a volume's state, and holds what the agent remembers of its link and its disk. Changes no data and no record. */
@NullMarked
package sfo.ops.volume.qemu.facts;

import org.jspecify.annotations.NullMarked;
