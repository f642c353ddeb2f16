@NullMarked
package sfo.ops.selftest;

import org.jspecify.annotations.NullMarked;
