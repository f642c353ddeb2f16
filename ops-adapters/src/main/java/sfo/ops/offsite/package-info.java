/** Writes off-site copies and archives, and defines their format. */
@NullMarked
package sfo.ops.offsite;

import org.jspecify.annotations.NullMarked;
