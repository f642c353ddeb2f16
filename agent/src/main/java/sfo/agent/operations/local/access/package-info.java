/** Code that all local operations share: access to the groups' actors, and checks of the hosts. */
@NullMarked
package sfo.agent.operations.local.access;

import org.jspecify.annotations.NullMarked;
