/**
 * Compares a snapshot with the live files, and copies the differences. Memory use does not grow with the number of
 * files.
 */
@NullMarked
package sfo.ops.snapshot.files;

import org.jspecify.annotations.NullMarked;
