/** Decisions as pure functions, without I/O, clocks or randomness. They depend only on the protocol module. */
@NullMarked
package sfo.agent.rules;

import org.jspecify.annotations.NullMarked;
