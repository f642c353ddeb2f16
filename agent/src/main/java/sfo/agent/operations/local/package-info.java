/** Implements the operations by asking this appliance's actors. Each noun has a package below this one. */
@NullMarked
package sfo.agent.operations.local;

import org.jspecify.annotations.NullMarked;
