/** Test tiers and helpers. This directory is compiled into the tests of every module, and depends only on JUnit. */
@NullMarked
package sfo.testing;

import org.jspecify.annotations.NullMarked;
