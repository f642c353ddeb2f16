/**
 * The actors of the groups: one GroupMember per group for its definition, claims and heartbeats, and the supervisors of
 * mirrors and jobs.
 */
@NullMarked
package sfo.agent.group;

import org.jspecify.annotations.NullMarked;
