/**
 * Powers peers off with any program from fence-agents. Options go to its standard input, never onto the command line.
 */
@NullMarked
package sfo.ops.fence;

import org.jspecify.annotations.NullMarked;
