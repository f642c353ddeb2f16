/** Plans as data: steps, the desired state of their resources, and the state that was observed. */
@NullMarked
package sfo.protocol.plan;

import org.jspecify.annotations.NullMarked;
