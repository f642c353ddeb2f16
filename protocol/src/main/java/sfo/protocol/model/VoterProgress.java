package sfo.protocol.model;

/**
 * How far a voter has followed the owner of the claim (ADR 0016). What it learns from other voters does not count.
 *
 * @param heard the newest record that the voter has received from an owner, without its volumes
 * @param stored an earlier value of {@code heard}, which only a restore can make the voter forget
 * @param owner whether the sender owns its claim and is not handing the group over, so that no newer record can exist
 */
public record VoterProgress(ProgressRecord heard, ProgressRecord stored, boolean owner) {}
