package sfo.agent.rules.member.tiebreaker;

/** What a member can do with the token that its own ticket and its peer's make. */
public enum TokenState {
    /** The members have not agreed on a token. */
    NONE,
    ARMED,
    /** The request to create the token's directory has not been answered. */
    TRYING,
    WON,
    /** The peer has won, or the attempt had no clear result. */
    LOST
}
