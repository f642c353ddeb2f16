/** The benchmarks of {@code it-tests/bin/bench}. */
@NullMarked
package sfo.it.bench;

import org.jspecify.annotations.NullMarked;
