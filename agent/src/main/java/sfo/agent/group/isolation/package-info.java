/** Probes the contact of an active appliance, and pauses its failover interfaces (ADR 0018). */
@NullMarked
package sfo.agent.group.isolation;

import org.jspecify.annotations.NullMarked;
