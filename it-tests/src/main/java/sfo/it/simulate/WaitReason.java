package sfo.it.simulate;

/** Why a schedule ends waiting for an operator, although every fault has been repaired. */
enum WaitReason {
    /** A step could be neither completed nor reverted. */
    FAILED_ROLLBACK,
    /** A volume records a claim that the agent no longer knows, because its journal was lost. */
    LOST_JOURNAL,
    /** A peer has writes that the owner of the claim lacks. */
    OUTDATED_COPY,
    SPLIT_BRAIN,
    CONFLICTING_CLAIMS,
    /** It is unknown whether the receiver of a handover took over. */
    UNDECIDED_HANDOVER
}
