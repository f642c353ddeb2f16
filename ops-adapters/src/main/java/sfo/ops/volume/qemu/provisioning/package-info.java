/** Creates, enlarges and removes the built-in mirror's volumes. Call everything here with the volume locked. */
@NullMarked
package sfo.ops.volume.qemu.provisioning;

import org.jspecify.annotations.NullMarked;
