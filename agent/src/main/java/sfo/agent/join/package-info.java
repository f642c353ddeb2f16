/** Sets up new appliances: their settings and keys, join tokens, and both ends of the join protocol. */
@NullMarked
package sfo.agent.join;

import org.jspecify.annotations.NullMarked;
