/** A cluster's clients: stock client programs, and machines whose kernels mount the shares for real applications. */
@NullMarked
package sfo.it.cluster.client;

import org.jspecify.annotations.NullMarked;
