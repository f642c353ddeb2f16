/** Probes a group's volumes, servers and links as a client would. */
@NullMarked
package sfo.ops.health;

import org.jspecify.annotations.NullMarked;
