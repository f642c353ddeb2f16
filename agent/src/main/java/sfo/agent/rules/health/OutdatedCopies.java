package sfo.agent.rules.health;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.GroupMessage.Beat;

/** Describes copies that are old or missing, and says what an operator can do about them (ADR 0016). */
public final class OutdatedCopies {
    private OutdatedCopies() {}

    /**
     * Adds a fault for each outdated volume of an owner that is not serving.
     *
     * @param missing the volumes of which this appliance has no record
     * @param found returns what the disk of a volume says
     */
    public static List<Fault> withFaults(
            List<Fault> others,
            List<String> outdated,
            List<String> missing,
            Function<String, Optional<VolumeProgress>> found) {
        List<Fault> faults = new ArrayList<>(others);
        for (String volume : outdated) {
            String copy = "the local copy of volume " + volume;
            if (missing.contains(volume)) {
                // A disk that was never set up has not failed.
                faults.removeIf(fault -> fault.name().equals(volume));
                faults.add(Fault.Kind.OUTDATED.fails(volume, copy + " is missing, as after a reinstallation"));
            } else if (found.apply(volume).isPresent()) {
                faults.add(Fault.Kind.OUTDATED.fails(
                        volume, copy + " lacks writes that were acknowledged, as after a restore from a backup"));
            } else if (faults.stream().noneMatch(fault -> fault.name().equals(volume))) {
                faults.add(Fault.Kind.OUTDATED.fails(volume, copy + " is not known to have every acknowledged write"));
            }
        }
        return List.copyOf(faults);
    }

    /** Whether {@code sfo resume --accept-loss} can serve these copies. */
    public static boolean areServable(List<MirrorState> states) {
        return states.stream()
                .noneMatch(state ->
                        state.sync() == Sync.NEW || state.sync() == Sync.INCONSISTENT || state.sync() == Sync.FAILED);
    }

    /**
     * The choices that remain if the group cannot be handed over without a loss.
     *
     * @param resume the command that resumes the group now, without {@code --accept-loss}
     * @param heard the standby's heartbeat, if it responds
     * @param spare a spare that has the only complete copy among the other appliances that respond
     */
    public static String remedy(
            String group,
            String owner,
            String resume,
            List<MirrorState> states,
            Optional<String> standby,
            Optional<Beat> heard,
            Optional<String> spare) {
        String other = standby.map(name -> heard.isEmpty()
                        ? "start " + name + ", which may have the newer data"
                        : stepAside(group, owner, name))
                .orElse("put the newest disk back");
        return areServable(states)
                ? other + "; or, to serve the older data and lose the newer writes, on " + owner + " run: " + resume
                        + " --accept-loss"
                : other
                        + spare.map(name -> "; or, " + stepAside(group, owner, name))
                                .orElse("");
    }

    private static String stepAside(String group, String owner, String member) {
        return "to serve the data on " + member + ", which may lack writes too, power " + owner + " off, and on "
                + member + " run: sfo check " + group;
    }

    /** The finding that a failover to this appliance would lose writes. */
    public static Reason behind(String group, String volume) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                "the local replica of volume " + volume + " is not known to have writes that were acknowledged; it was"
                        + " disconnected, or restored from a backup",
                remedyOnStandby(group));
    }

    /** The remedy for a standby whose replicas may lack writes. */
    public static String remedyOnStandby(String group) {
        return "bring the active appliance back; or, to fail over with the local data, run: sfo failover " + group
                + " --accept-loss";
    }
}
