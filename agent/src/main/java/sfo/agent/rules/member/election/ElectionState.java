package sfo.agent.rules.member.election;

/** This appliance's part in elections. */
public enum ElectionState {
    /** The appliance serves nothing and may grant votes. */
    STANDBY,
    /** The appliance is collecting votes for its own claim. */
    CANDIDATE,
    /** The appliance has resources of the group, or is starting or releasing them. */
    SERVING,
    /** The appliance's journal was lost or repaired, so it may have forgotten a vote. */
    ABSTAINING
}
