package sfo.protocol.model;

/**
 * An invalid input, in a form that a program can place beside its field. Fields are append-only.
 *
 * @param subject the option, or the kind of value
 * @param value what was given; empty if it is missing or secret
 * @param message the sentence for people
 */
public record Problem(String subject, String value, String message) {}
