/** The back end whose members have kernels of their own, in user-mode Linux. */
@NullMarked
package sfo.it.cluster.machine;

import org.jspecify.annotations.NullMarked;
