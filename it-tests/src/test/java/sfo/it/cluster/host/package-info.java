/** Prepares and observes the hosts of a cluster with real servers. */
@NullMarked
package sfo.it.cluster.host;

import org.jspecify.annotations.NullMarked;
