package sfo.agent.rules.health;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Turns health reports and mirror states into the findings of {@code sfo status}. */
public final class HealthViews {
    private HealthViews() {}

    /**
     * The findings for the faults of the claim's owner. The owner itself reports OTHER faults under separate reason
     * codes.
     *
     * @param here whether this appliance is the owner
     */
    public static List<Reason> ofOwner(String owner, Health health, boolean here) {
        String where = here ? "" : "on " + owner + ", ";
        String advice = health.command().isEmpty()
                ? health.advice()
                : health.advice() + ", " + (here ? "" : "on " + owner + " ") + "run: " + health.command();
        return health.faults().stream()
                .filter(fault -> !here || fault.kind() != Fault.Kind.OTHER)
                .map(fault -> code(fault)
                        .warns(where + fault.text(), advice(fault, advice))
                        .about(fault.resource()))
                .toList();
    }

    private static String advice(Fault fault, String ofGroup) {
        return switch (fault.kind()) {
            case UNWRITABLE -> "correct this on the active appliance; the finding then clears by itself";
            case STORAGE -> "check the storage, and the kernel's log on the active appliance";
            default -> ofGroup;
        };
    }

    private static ReasonCode code(Fault fault) {
        return switch (fault.kind()) {
            case ERRORS -> ReasonCode.FILE_SYSTEM_ERRORS;
            case OUTDATED -> ReasonCode.DATA_OUTDATED;
            case DETACHED -> ReasonCode.DISK_DETACHED;
            case MEDIA, STORAGE -> ReasonCode.DISK_ERRORS;
            case UNWRITABLE -> ReasonCode.VOLUME_UNWRITABLE;
            case UNKNOWN -> ReasonCode.CHECK_INCOMPLETE;
            default -> ReasonCode.NOT_SERVED;
        };
    }

    /**
     * The findings for a standby's faults. OTHER faults are omitted: they apply only to an owner, and during a handover
     * both members report as the owner.
     */
    public static List<Reason> ofStandby(String standby, Health health) {
        return health.faults().stream()
                .filter(fault -> fault.kind() != Fault.Kind.OTHER)
                .map(fault -> ReasonCode.STANDBY_FAULT
                        .warns(
                                "on " + standby + ", " + fault.text(),
                                fault.kind() == Fault.Kind.MEDIA
                                        ? "replace that disk; the finding also clears once the disk is resynced and reads back"
                                        : "repair this on " + standby)
                        .about(fault.resource()))
                .toList();
    }

    /** Refuses a manual resync while the owner's disk is faulty, because it would overwrite the healthier copy. */
    public static List<Reason> againstResync(String volume, Health owner) {
        return owner.faults().stream()
                .filter(fault -> fault.name().equals(volume) && fault.isOfStorage() && Ladder.staysBehind(fault))
                .map(fault -> ReasonCode.MIRROR_FAILED.blocks(fault.text(), "for what to do first, run: sfo status"))
                .toList();
    }

    /** @param states the mirror states, by member name */
    public static List<Reason> splitBrainCopies(Map<String, List<MirrorState>> states) {
        List<Reason> found = new ArrayList<>();
        new TreeMap<>(states)
                .forEach((member, mirrors) -> mirrors.forEach(mirror -> mirror.otherCopies()
                        .splitBrain()
                        .forEach(copy -> found.add(ReasonCode.SPLIT_BRAIN_COPY.warns(
                                member + " has a split-brain copy of volume " + mirror.volume() + ": " + copy,
                                "recover the files that you need as the runbook describes, then delete the copy")))));
        return found;
    }
}
