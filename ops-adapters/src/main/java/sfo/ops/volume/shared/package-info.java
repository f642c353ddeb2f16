/** Volumes on a disk that every member can reach, guarded by SCSI reservations. */
@NullMarked
package sfo.ops.volume.shared;

import org.jspecify.annotations.NullMarked;
