package sfo.agent.rules.member.serving;

/**
 * The in-memory state for resuming a group. Times are by the monotonic clock.
 *
 * @param idleSince when the agent started or last stopped serving the group
 * @param retryAt the earliest time of an automatic resume
 * @param failures the number of consecutive failed resumes
 * @param lastFailure why the last resume failed; empty if it did not
 * @param goingBack whether the running resume serves an outdated copy with the operator's consent
 */
public record ResumeMemory(long idleSince, long retryAt, int failures, String lastFailure, boolean goingBack) {
    public static ResumeMemory fresh(long nanos) {
        return new ResumeMemory(nanos, nanos, 0, "", false);
    }

    ResumeMemory withGoingBack(boolean next) {
        return new ResumeMemory(idleSince, retryAt, failures, lastFailure, next);
    }
}
