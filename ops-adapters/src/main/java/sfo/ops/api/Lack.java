package sfo.ops.api;

/** A missing prerequisite. {@code what} names it as a noun, and {@code mend} says how to get it. */
public record Lack(String what, String mend) {}
