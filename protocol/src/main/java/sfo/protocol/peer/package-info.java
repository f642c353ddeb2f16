/** The messages between agents. Like events, they are append-only. */
@NullMarked
package sfo.protocol.peer;

import org.jspecify.annotations.NullMarked;
