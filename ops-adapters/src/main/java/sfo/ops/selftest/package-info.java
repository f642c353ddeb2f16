/** Proves on scratch servers that the preloaded libraries work with the installed builds. */
@NullMarked
package sfo.ops.selftest;

import org.jspecify.annotations.NullMarked;
