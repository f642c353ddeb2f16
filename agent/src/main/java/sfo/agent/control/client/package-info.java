/** Sends a command to an agent's control socket without starting a client process. */
@NullMarked
package sfo.agent.control.client;

import org.jspecify.annotations.NullMarked;
