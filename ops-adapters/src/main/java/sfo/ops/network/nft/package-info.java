/** Requests to nf_tables over netlink. */
@NullMarked
package sfo.ops.network.nft;

import org.jspecify.annotations.NullMarked;
