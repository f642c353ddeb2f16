/** Renews the isolation lease on the active appliance, and waits for it to expire on the others (ADR 0007). */
@NullMarked
package sfo.agent.rules.member.lease;

import org.jspecify.annotations.NullMarked;
