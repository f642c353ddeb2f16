/** The contract between an agent and the parts that run in it. */
@NullMarked
package sfo.agent.runtime;

import org.jspecify.annotations.NullMarked;
