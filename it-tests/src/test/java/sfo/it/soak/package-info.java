/** The soak test of {@code it-tests/bin/soak}: repeated failovers and undos, checked for leaks. */
@NullMarked
package sfo.it.soak;

import org.jspecify.annotations.NullMarked;
