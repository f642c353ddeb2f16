/**
 * Decides who owns a group's claim. {@link sfo.agent.rules.member.election.ElectionMachine#vote} lists the conditions for
 * a vote, {@link sfo.agent.rules.member.election.Ballot} counts the votes, and
 * {@link sfo.agent.rules.member.election.Claims} stores the result.
 */
@NullMarked
package sfo.agent.rules.member.election;

import org.jspecify.annotations.NullMarked;
