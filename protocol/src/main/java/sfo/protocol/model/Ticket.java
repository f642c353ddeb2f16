package sfo.protocol.model;

/**
 * A member's half of the token for the tie-breaker, as its heartbeats carry it (ADR 0017).
 *
 * @param offered the ID of the sender's connection to the share, a dot and a number; empty while it offers none
 * @param heard the peer's ticket that the sender would use. It has given up all earlier ones
 * @param fault why the sender has no connection; empty while it has one, or makes its first attempt
 */
public record Ticket(String offered, String heard, String fault) {}
