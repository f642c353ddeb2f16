/** The sorted list of a tree's files that describes one state of an rsync copy. Memory use does not grow with the number of files. */
@NullMarked
package sfo.ops.offsite.listing;

import org.jspecify.annotations.NullMarked;
