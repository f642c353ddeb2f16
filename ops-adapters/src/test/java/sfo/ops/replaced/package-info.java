@NullMarked
package sfo.ops.replaced;

import org.jspecify.annotations.NullMarked;
