/** Exchanges blocks between the members, and starts the repairs of the volumes that are served here. */
@NullMarked
package sfo.agent.repair;

import org.jspecify.annotations.NullMarked;
