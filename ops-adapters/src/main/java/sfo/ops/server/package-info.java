/** Starts, adopts and supervises the daemons in a group's network namespace. */
@NullMarked
package sfo.ops.server;

import org.jspecify.annotations.NullMarked;
