/** Checks that apply to both SMB and NFS shares. The servers are in the subpackages. */
@NullMarked
package sfo.ops.share;

import org.jspecify.annotations.NullMarked;
