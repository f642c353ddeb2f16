/** Writes group files for {@code sfo export}, and plans the changes that {@code sfo apply} makes from such a file. */
@NullMarked
package sfo.agent.cli.apply;

import org.jspecify.annotations.NullMarked;
