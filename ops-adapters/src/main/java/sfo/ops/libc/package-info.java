/** Direct bindings to the system calls that the JDK lacks. Knows nothing else of the product. */
@NullMarked
package sfo.ops.libc;

import org.jspecify.annotations.NullMarked;
