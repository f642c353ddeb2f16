package sfo.agent.rules.member.core;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.readiness.Finding;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/**
 * The result of a failover's pre-flight checks.
 *
 * @param group the newest known definition, either local or from the failed appliance's backup
 * @param dossier the liveness report; empty if no appliance had to be proved down
 */
public record Assessment(GroupDefinition group, String from, List<Reason> reasons, Optional<DossierView> dossier) {
    /** Whether a fence device has powered the failed appliance off. */
    public boolean isFenced() {
        return dossier.filter(report -> Finding.OFF.isIn(report.evidence())).isPresent();
    }
}
