/** Creates, grows and removes DRBD volumes. */
@NullMarked
package sfo.ops.volume.drbd.provisioning;

import org.jspecify.annotations.NullMarked;
