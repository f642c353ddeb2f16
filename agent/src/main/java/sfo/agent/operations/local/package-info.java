/** Implements the operations by asking this appliance's actors. */
@NullMarked
package sfo.agent.operations.local;

import org.jspecify.annotations.NullMarked;
