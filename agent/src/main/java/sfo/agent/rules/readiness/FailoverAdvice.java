package sfo.agent.rules.readiness;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;

/**
 * Makes all findings suggest one failover command with every required flag. Otherwise each finding would suggest only
 * its own flag, and the suggested command would be refused because of another finding.
 */
public final class FailoverAdvice {
    private static final String OVERRIDE = " --override \"REASON\"";
    private static final String ACCEPT_LOSS = " --accept-loss";

    private static final Predicate<Reason> OVERRIDABLE = FenceRules.DOUBTS
            .or(FailoverAdvice::isNeededDeviceSilent)
            .or(ReasonCode.anyOf(ReasonCode.NO_MAJORITY, ReasonCode.FENCE_FAILED, ReasonCode.NO_BACKUP));

    private FailoverAdvice() {}

    /** Whether these flags let a failover proceed despite the finding. */
    static boolean isOverridden(Reason reason, boolean acceptLoss) {
        return OVERRIDABLE.test(reason) && (acceptLoss || !ReasonCode.NO_BACKUP.isOf(reason));
    }

    /**
     * @param findings all findings, including those that the operator has already accepted
     * @param lossIfOverridden true if an override would risk data loss, because it skips the voters and only they can
     *     show that the replicas are up to date
     */
    public static List<Reason> completed(String group, List<Reason> findings, boolean lossIfOverridden) {
        boolean override = findings.stream().anyMatch(OVERRIDABLE);
        boolean loss = findings.stream().anyMatch(reason -> reason.weight() == Weight.LOSSY)
                || ReasonCode.NO_BACKUP.isIn(findings);
        String failover = "sfo failover " + group;
        String command = failover
                + (override ? OVERRIDE : "")
                + (loss
                        ? ACCEPT_LOSS
                        : override && lossIfOverridden
                                ? ACCEPT_LOSS + "; without the voters, it is unknown whether writes are missing here"
                                : "");
        String others = findings.stream()
                .filter(reason -> reason.weight() == Weight.BLOCKS && !OVERRIDABLE.test(reason))
                .map(Reason::code)
                .distinct()
                .collect(Collectors.joining(", "));
        return findings.stream()
                .map(reason -> {
                    String remedy = remedy(reason, failover + OVERRIDE);
                    String partial = failover + (OVERRIDABLE.test(reason) ? OVERRIDE : ACCEPT_LOSS);
                    return remedy.contains(partial)
                            ? reason.withRemedy((others.isEmpty() ? "" : "after correcting " + others + ": ")
                                    + remedy.replace(partial, command))
                            : reason;
                })
                .toList();
    }

    /**
     * Appends the failover command to the remedies of NO_BACKUP and FENCE_SILENT. They do not suggest one themselves,
     * because they also occur while the active appliance is running.
     */
    private static String remedy(Reason reason, String command) {
        if (ReasonCode.NO_BACKUP.isOf(reason)) {
            return reason.mend()
                    + "; or, if you have verified that it is powered off, to use the definition that is stored here, run: "
                    + command;
        }
        return reason.mend()
                + (isNeededDeviceSilent(reason)
                        ? "; or, if you have verified that the appliance is powered off, run: " + command
                        : "");
    }

    private static boolean isNeededDeviceSilent(Reason reason) {
        return ReasonCode.FENCE_SILENT.isOf(reason) && reason.weight() == Weight.BLOCKS;
    }
}
