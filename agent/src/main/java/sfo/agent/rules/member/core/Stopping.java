package sfo.agent.rules.member.core;

/** The scope of an orderly shutdown of this appliance. */
public enum Stopping {
    NOTHING,
    /** Only the agent stops. The groups keep running, as during an upgrade. */
    AGENT,
    /** The operating system shuts down. */
    SYSTEM
}
