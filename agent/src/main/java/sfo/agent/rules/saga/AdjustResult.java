package sfo.agent.rules.saga;

/**
 * The outcome of a change to the served resources.
 *
 * @param error for the operator; empty if the change was applied
 * @param rollbackFailed whether the previous resources could not be restored either
 */
public record AdjustResult(String error, boolean rollbackFailed) {
    public static final AdjustResult APPLIED = of("");

    /** A success if {@code error} is empty; otherwise a failure that left the resources unchanged. */
    public static AdjustResult of(String error) {
        return new AdjustResult(error, false);
    }

    /** @param rollbackError empty if the rollback succeeded */
    public static AdjustResult afterRollback(String error, String rollbackError) {
        return rollbackError.isEmpty()
                ? of(error)
                : new AdjustResult(error + "; the rollback also failed: " + rollbackError, true);
    }

    public boolean applied() {
        return error.isEmpty();
    }
}
