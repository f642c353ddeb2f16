/** Checks that the changes which real clients were told are done survive a power cut. */
@NullMarked
package sfo.ops.share.durability;

import org.jspecify.annotations.NullMarked;
