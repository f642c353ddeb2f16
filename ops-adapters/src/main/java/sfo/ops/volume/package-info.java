/** The interface of a volume back end, and what all back ends share. Each back end has its own subpackage. */
@NullMarked
package sfo.ops.volume;

import org.jspecify.annotations.NullMarked;
