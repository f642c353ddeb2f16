package sfo.agent.rules.readiness;

import sfo.protocol.control.Views.DossierView;

/** The conclusion of a liveness report. The constant names appear in stored and transmitted reports. */
public enum Verdict {
    ALIVE,
    DEAD,
    UNKNOWN;

    public boolean isOf(DossierView report) {
        return name().equals(report.verdict());
    }
}
