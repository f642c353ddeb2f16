package sfo.agent.rules.readiness;

import java.util.List;
import sfo.protocol.control.Views.EvidenceView;

/** The result for one channel of a liveness report. The constant names appear in stored and transmitted reports. */
public enum Finding {
    ALIVE,
    /** No response on a channel that is known to work. */
    SILENT,
    /** A fence device reports the power as off. */
    OFF,
    PROVES_NOTHING;

    public EvidenceView on(String channel, String detail) {
        return new EvidenceView(channel, name(), detail);
    }

    public boolean isOf(EvidenceView evidence) {
        return name().equals(evidence.finding());
    }

    public boolean isIn(List<EvidenceView> evidence) {
        return evidence.stream().anyMatch(this::isOf);
    }
}
