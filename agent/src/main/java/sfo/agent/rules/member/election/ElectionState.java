package sfo.agent.rules.member.election;

/** This appliance's part in elections. */
public enum ElectionState {
    /** It serves nothing and may grant votes. */
    STANDBY,
    /** It is collecting votes for its own claim. */
    CANDIDATE,
    /** It has resources of the group, or is starting or releasing them. */
    SERVING,
    /** Its journal was lost or repaired, so it may have forgotten a vote. */
    ABSTAINING
}
