/** Keeps a group correct when an administrator replaces files on its mounted volumes, as a restore from a backup does. */
@NullMarked
package sfo.ops.replaced;

import org.jspecify.annotations.NullMarked;
