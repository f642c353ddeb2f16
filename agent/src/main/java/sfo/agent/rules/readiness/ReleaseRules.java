package sfo.agent.rules.readiness;

import java.util.List;
import java.util.function.Predicate;
import sfo.agent.rules.health.Ladder;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Decides which pre-flight findings refuse a move or an undo, and its dry run. */
public final class ReleaseRules {
    private static final Predicate<Reason> FORCEABLE =
            ReasonCode.anyOf(ReasonCode.MOUNT_BUSY, ReasonCode.WOULD_GO_OFFLINE);
    /** Findings that are only warnings if the group is already failing. */
    private static final Predicate<Reason> PRECAUTIONS =
            FORCEABLE.or(ReasonCode.anyOf(ReasonCode.GATEWAY_SILENT, ReasonCode.LOOK_FAILED));

    private ReleaseRules() {}

    /** Whether the active appliance has a fault that a handover may cure. */
    public static boolean isFailing(List<Fault> faults) {
        return Ladder.cause(faults)
                .filter(fault -> fault.kind() != Fault.Kind.OTHER)
                .isPresent();
    }

    /**
     * Downgrades findings to warnings where {@code --force} or an already failing group permits the handover anyway.
     */
    public static List<Reason> weighed(List<Reason> findings, boolean force, boolean failing) {
        return findings.stream()
                .map(finding -> {
                    if (failing ? PRECAUTIONS.test(finding) : force && FORCEABLE.test(finding)) {
                        return finding.withWeight(Reason.Weight.WARNS);
                    }
                    return FORCEABLE.test(finding)
                            ? finding.withRemedy(finding.mend() + ", or add --force"
                                    + (ReasonCode.MOUNT_BUSY.isOf(finding) ? " to have them ended" : ""))
                            : finding;
                })
                .toList();
    }
}
