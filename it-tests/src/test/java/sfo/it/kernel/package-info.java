/** Scenarios that need kernels of their own: DRBD, LIO, the NBD client, and the kernel's NFS server and clients. */
@NullMarked
package sfo.it.kernel;

import org.jspecify.annotations.NullMarked;
