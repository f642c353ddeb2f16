/** Implements the operations by asking this appliance's actors. Each subject, such as volumes, has a subpackage. */
@NullMarked
package sfo.agent.operations.local;

import org.jspecify.annotations.NullMarked;
