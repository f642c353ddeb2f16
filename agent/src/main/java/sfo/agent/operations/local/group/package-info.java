/** Operations that create a group, and change its settings, interfaces and members. */
@NullMarked
package sfo.agent.operations.local.group;

import org.jspecify.annotations.NullMarked;
