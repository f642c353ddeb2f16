/** Checks off-site copies, and restores data from them. */
@NullMarked
package sfo.ops.offsite.restore;

import org.jspecify.annotations.NullMarked;
