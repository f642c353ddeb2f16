/** Starts the repair or handover that a fault calls for. */
@NullMarked
package sfo.agent.rules.member.escalation;

import org.jspecify.annotations.NullMarked;
