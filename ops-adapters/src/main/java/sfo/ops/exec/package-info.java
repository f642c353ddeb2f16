/**
 * Starts the agent's external processes. Commands are argument lists that run without a shell, with limits on their
 * time and output. Each daemon runs in a separate session.
 */
@NullMarked
package sfo.ops.exec;

import org.jspecify.annotations.NullMarked;
