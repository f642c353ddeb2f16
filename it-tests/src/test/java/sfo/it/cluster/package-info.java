/**
 * The test cluster. A scenario states its needs in a {@link sfo.it.cluster.ClusterSpec}, and gets a
 * {@link sfo.it.cluster.Cluster} from a back end that offers them.
 */
@NullMarked
package sfo.it.cluster;

import org.jspecify.annotations.NullMarked;
