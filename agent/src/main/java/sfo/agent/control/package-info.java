/** The control socket: authenticates the client and passes its arguments to the command line. */
@NullMarked
package sfo.agent.control;

import org.jspecify.annotations.NullMarked;
