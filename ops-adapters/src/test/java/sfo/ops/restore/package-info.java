@NullMarked
package sfo.ops.restore;

import org.jspecify.annotations.NullMarked;
