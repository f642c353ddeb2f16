package sfo.agent.rules.member.core;

/** What the active appliance does about losing all voters and ping targets. It outlasts the agent, but not the boot. */
public enum Isolation {
    /** No ping target has answered since the boot or the last override, so their silence means nothing. */
    UNWATCHED,
    /** A ping target has answered. The appliance pauses if it loses them all, and the voters too. */
    WATCHED,
    /** The failover interfaces send nothing. */
    PAUSED
}
