/** What a user interface can ask of the agent, as one interface for each noun. */
@NullMarked
package sfo.agent.operations;

import org.jspecify.annotations.NullMarked;
