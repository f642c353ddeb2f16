/** The main class and the wiring of an agent. It may depend on every package; only the demo depends on it. */
@NullMarked
package sfo.agent.boot;

import org.jspecify.annotations.NullMarked;
