/** Pauses an active appliance that has lost all voters and ping targets (ADR 0018). */
@NullMarked
package sfo.agent.rules.member.isolation;

import org.jspecify.annotations.NullMarked;
