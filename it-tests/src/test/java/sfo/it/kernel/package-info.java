/**
 * Scenarios that cannot share the host's kernel, because they use DRBD, LIO, the NBD client, or the kernel's NFS server
 * and clients.
 */
@NullMarked
package sfo.it.kernel;

import org.jspecify.annotations.NullMarked;
