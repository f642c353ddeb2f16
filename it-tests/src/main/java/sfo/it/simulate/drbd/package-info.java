/**
 * A model of DRBD 8.4 on two machines, driven by the product's rules and executor. A set of writes is a bit mask, in
 * which each write has its own block. {@code DrbdModelIT} compares the model with the real kernel.
 */
@NullMarked
package sfo.it.simulate.drbd;

import org.jspecify.annotations.NullMarked;
