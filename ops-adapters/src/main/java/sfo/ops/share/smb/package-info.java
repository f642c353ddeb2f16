/** A group's Samba server and its domain membership. */
@NullMarked
package sfo.ops.share.smb;

import org.jspecify.annotations.NullMarked;
