/** What a primary tracks about the link to its replica. */
@NullMarked
package sfo.ops.volume.qemu.link;

import org.jspecify.annotations.NullMarked;
