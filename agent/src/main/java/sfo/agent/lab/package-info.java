/** Temporary appliances and their clients on one machine, for the demo, the tests and the benchmarks. */
@NullMarked
package sfo.agent.lab;

import org.jspecify.annotations.NullMarked;
