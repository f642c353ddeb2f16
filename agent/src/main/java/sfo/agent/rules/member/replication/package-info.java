/** Decides when a mirror starts, is confirmed and ends, and tracks the local mirror states for the member. */
@NullMarked
package sfo.agent.rules.member.replication;

import org.jspecify.annotations.NullMarked;
