/** Carries out the rules' commands on one volume. Unless noted otherwise, call everything here with the volume locked. */
@NullMarked
package sfo.ops.volume.qemu.commands;

import org.jspecify.annotations.NullMarked;
