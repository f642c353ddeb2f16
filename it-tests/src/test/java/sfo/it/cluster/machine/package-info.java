/** The back end in which each member runs a separate user-mode Linux kernel. */
@NullMarked
package sfo.it.cluster.machine;

import org.jspecify.annotations.NullMarked;
