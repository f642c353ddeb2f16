package sfo.protocol.model;

import java.util.List;

/**
 * The results of a member's health probes. A standby probes only its links and its disks.
 *
 * @param served whether clients can use every resource of the group on that member
 * @param advice what the agent is doing about the faults, or what an operator should do
 * @param command the command in the advice, to be run on that member; empty if there is none
 */
public record Health(boolean served, List<Fault> faults, String advice, String command) {}
