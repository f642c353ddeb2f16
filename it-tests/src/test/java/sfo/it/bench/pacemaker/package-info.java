/** Compares the product with Pacemaker and DRBD, on equal machines and with the same kernel clients. */
@NullMarked
package sfo.it.bench.pacemaker;

import org.jspecify.annotations.NullMarked;
