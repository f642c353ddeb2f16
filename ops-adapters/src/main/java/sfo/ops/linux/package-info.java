/** The real host, which combines all of this module's adapters for a Linux appliance. */
@NullMarked
package sfo.ops.linux;

import org.jspecify.annotations.NullMarked;
