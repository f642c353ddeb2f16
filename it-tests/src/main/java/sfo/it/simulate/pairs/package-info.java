/** Runs a small model of a storage engine under every pair of faults. It knows nothing about any engine. */
@NullMarked
package sfo.it.simulate.pairs;

import org.jspecify.annotations.NullMarked;
