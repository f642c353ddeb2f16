/** Scenarios on installed systems. They need the package, which the Maven profile dist builds. */
@NullMarked
package sfo.it.installed;

import org.jspecify.annotations.NullMarked;
