/** Fault injection for tests, on real and embedded hosts. Depends only on the adapter interfaces. */
@NullMarked
package sfo.ops.faults;

import org.jspecify.annotations.NullMarked;
