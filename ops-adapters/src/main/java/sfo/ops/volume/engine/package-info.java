/**
 * What the two mirror engines share. Each has the packages {@code rules}, {@code facts}, {@code commands} and
 * {@code provisioning}, and each of these may depend only on those before it.
 */
@NullMarked
package sfo.ops.volume.engine;

import org.jspecify.annotations.NullMarked;
