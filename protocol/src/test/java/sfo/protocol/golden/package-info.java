/** Golden-file tests of the stored and sent formats. */
@NullMarked
package sfo.protocol.golden;

import org.jspecify.annotations.NullMarked;
