/** Tracks the results of this appliance's health probes. */
@NullMarked
package sfo.agent.rules.member.health;

import org.jspecify.annotations.NullMarked;
