/** Takes a group over from a failed appliance: proves it down, fences it or waits for its lease, and wins the claim. */
@NullMarked
package sfo.agent.rules.member.failover;

import org.jspecify.annotations.NullMarked;
