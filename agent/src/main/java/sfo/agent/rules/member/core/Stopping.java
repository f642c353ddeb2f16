package sfo.agent.rules.member.core;

/** What is being stopped in order on this appliance. */
public enum Stopping {
    NOTHING,
    /** The groups keep running, as during an upgrade. */
    AGENT,
    /** The operating system shuts down. */
    SYSTEM
}
