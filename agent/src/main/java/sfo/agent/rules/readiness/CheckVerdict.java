package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;

/** Derives the answer of {@code sfo check} from its findings. */
public final class CheckVerdict {
    private CheckVerdict() {}

    /** @param active whether {@code self}, where the check ran, serves the group */
    public static Answer of(
            String group, String self, boolean active, List<Reason> reasons, Optional<Views.DossierView> liveness) {
        return of(group, self, active, reasons, liveness, List.of());
    }

    /** @param passed see {@code PassedChecks} */
    public static Answer of(
            String group,
            String self,
            boolean active,
            List<Reason> reasons,
            Optional<Views.DossierView> liveness,
            List<Views.PassedCheck> passed) {
        boolean ready = reasons.stream().noneMatch(r -> r.weight() == Weight.BLOCKS);
        boolean lossless = reasons.stream().noneMatch(r -> r.weight() == Weight.LOSSY);
        boolean asConfigured =
                reasons.stream().allMatch(r -> r.weight() != Weight.LOSSY || ReasonCode.BY_SNAPSHOTS.isOf(r));
        return new Answer(
                ready && asConfigured ? ExitCode.DONE : ExitCode.REFUSED,
                (active ? "as far as the active appliance " + self + " can tell, " : "") + "a failover of group "
                        + group + " would "
                        + (ready && lossless ? "proceed" : ready ? "require --accept-loss" : "be refused")
                        + (ready && lossless && liveness.isPresent()
                                ? "; to start it, run: sfo failover " + group
                                : ""),
                reasons,
                Optional.of(new Views.CheckView(group, ready, lossless, reasons, liveness, passed)));
    }
}
