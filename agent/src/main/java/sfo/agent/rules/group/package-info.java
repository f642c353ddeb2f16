/** A group's stored state, the ordering of claims, quorum and leases. */
@NullMarked
package sfo.agent.rules.group;

import org.jspecify.annotations.NullMarked;
