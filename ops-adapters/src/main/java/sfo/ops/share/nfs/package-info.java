/** A group's NFS server: NFS-Ganesha or the kernel's. */
@NullMarked
package sfo.ops.share.nfs;

import org.jspecify.annotations.NullMarked;
