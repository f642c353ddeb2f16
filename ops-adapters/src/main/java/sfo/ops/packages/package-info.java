/** Installs and removes distribution packages. Knows nothing about groups or plugins. */
@NullMarked
package sfo.ops.packages;

import org.jspecify.annotations.NullMarked;
