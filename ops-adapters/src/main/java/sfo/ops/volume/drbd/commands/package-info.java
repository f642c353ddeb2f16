/** Carries out the rules' commands on one DRBD volume. Call everything here with the volume locked. */
@NullMarked
package sfo.ops.volume.drbd.commands;

import org.jspecify.annotations.NullMarked;
