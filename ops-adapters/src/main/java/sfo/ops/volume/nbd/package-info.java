/** The kernel's NBD client, controlled through netlink. */
@NullMarked
package sfo.ops.volume.nbd;

import org.jspecify.annotations.NullMarked;
