package sfo.agent.rules.readiness;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Missing;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Finds every reason why a failover to this appliance would currently be refused or lose data. */
public final class ReadinessRules {
    private ReadinessRules() {}

    /**
     * The facts on which a failover is assessed.
     *
     * @param mirrors the local replica of each volume
     * @param said the mirror states that the failed appliance last reported while serving
     * @param lastSign the failed appliance's last response on any channel
     * @param death when the failed appliance was first found to be down after that response
     * @param backup the problem with its newest config backup; empty if that is valid
     * @param devices this appliance's NICs
     * @param lacks the group's missing prerequisites on this appliance
     */
    public record Input(
            GroupDefinition group,
            String self,
            String from,
            Map<String, MirrorState> mirrors,
            List<MirrorState> said,
            Optional<Instant> lastSign,
            Optional<Instant> death,
            Optional<String> backup,
            List<String> devices,
            List<Missing> lacks) {}

    public static List<Reason> assess(Input in) {
        List<Reason> reasons = new ArrayList<>();
        in.backup()
                .ifPresent(flaw -> reasons.add(ReasonCode.NO_BACKUP.blocks(
                        "this appliance has no valid config backup of " + in.from() + ": " + flaw,
                        "run: sfo backup verify; when " + in.from() + " is back online, on " + in.from()
                                + ", run: sfo backup now")));
        for (Volume volume : in.group().volumes()) {
            reasons.addAll(mirror(in, volume));
            if (volume.mirrorsAsynchronously()) {
                ReplicaRules.inherentLoss(in.group().name(), volume).ifPresent(reasons::add);
            }
        }
        inconsistentReplicas(in, reasons).ifPresent(reasons::add);
        reasons.addAll(missingNics(in.group(), in.self(), in.devices()));
        Prerequisites.reason(in.self(), in.lacks(), Weight.BLOCKS).ifPresent(reasons::add);
        return reasons;
    }

    /** @param line the line of the host's configuration that starts one of the group's resources */
    public static Reason startedAtBoot(String appliance, String line) {
        return ReasonCode.STARTED_AT_BOOT.blocks(
                appliance + " is configured to start a resource of the group at boot: " + line,
                "on " + appliance + ", remove or disable that line");
    }

    public static List<Reason> missingNics(GroupDefinition group, String appliance, List<String> devices) {
        List<Reason> reasons = new ArrayList<>();
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(appliance);
            if (nic == null || !devices.contains(nic.device())) {
                reasons.add(ReasonCode.NIC_MISSING
                        .blocks(
                                "interface " + slot.slot() + " requires NIC "
                                        + (nic == null ? "(none specified)" : nic.device())
                                        + " of " + appliance + ", which does not exist; available NICs: "
                                        + String.join(", ", devices),
                                HostRules.replacement(group, slot, appliance, List.of()))
                        .about(slot.slot()));
            }
        }
        return reasons;
    }

    /** The refusal for a resource that the group needs but that something else on this host uses. */
    public static Reason taken(String what, String mend) {
        return ReasonCode.TAKEN_HERE.blocks(what, mend);
    }

    /** Reports failover addresses that are configured on the host itself, outside the groups' namespaces. */
    public static List<Reason> addressesTaken(GroupDefinition group, List<NicView> nics) {
        List<Reason> reasons = new ArrayList<>();
        for (NicView nic : nics) {
            for (String own : nic.addresses()) {
                if (group.interfaces().stream()
                        .flatMap(slot -> slot.addresses().stream())
                        .anyMatch(address -> own.startsWith(address.host() + "/"))) {
                    reasons.add(taken(
                            "the failover address " + own + " is already configured on this host, on " + nic.device(),
                            "run: ip addr del " + own + " dev " + nic.device()));
                }
            }
        }
        return reasons;
    }

    private static List<Reason> mirror(Input in, Volume volume) {
        MirrorState state = in.mirrors().get(volume.name());
        String check = "for details, run: sfo volume show " + in.group().name() + "/" + volume.name();
        if (state == null) {
            return List.of(
                    ReasonCode.MIRROR_MISSING.blocks("this appliance has no record of volume " + volume.name(), check));
        }
        if (!volume.kind().hasReplica() && state.sync() != Sync.FAILED && !ReplicaRules.isMissing(state)) {
            return List.of(); // A shared disk is never out of date.
        }
        boolean ofAnother =
                !List.of(in.from(), in.self()).contains(state.claim().appliance());
        if (!in.group().replicas().isEmpty()
                && ofAnother
                && List.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN).contains(state.sync())) {
            // The replica dates from before the active appliance took over.
            return List.of(behindPrimary(in, volume, state));
        }
        if (state.sync() == Sync.INCONSISTENT && state.otherCopies().older()) {
            return List.of(ReasonCode.MIRROR_BEHIND.lossy(
                    "a resync of volume " + volume.name() + " is incomplete; the replica can return to its state of "
                            + since(state),
                    "to fail over and lose the writes since then, run: sfo failover "
                            + in.group().name() + " --accept-loss"));
        }
        boolean bySnapshots = volume.bySnapshots();
        return switch (state.sync()) {
            case REPLICATING -> bySnapshots ? snapshotLoss(in, volume, state) : unnoticed(in, volume);
            case LOST -> bySnapshots ? snapshotLoss(in, volume, state) : lost(in, volume, state, check);
            case CLEAN -> lost(in, volume, state, check);
            case SOLO, BLOCKED, OUTDATED -> List.of(behindPrimary(in, volume, state));
            default ->
                List.of(ReasonCode.MIRROR_UNFIT.blocks(
                        "the local replica of volume " + volume.name() + " is not usable: it has been " + state.sync()
                                + " since " + since(state)
                                + (state.detail().isEmpty() ? "" : " (" + state.detail() + ")"),
                        ReplicaRules.unusable(in.self(), state)
                                .map(Reason::mend)
                                .orElse(check)));
        };
    }

    /**
     * Reports replicas that stopped at different times, which can corrupt a database with its log on one volume and its
     * tables on another. Snapshot replicas are excluded, because their times always differ.
     */
    private static Optional<Reason> inconsistentReplicas(Input in, List<Reason> found) {
        Map<String, Instant> ends = new TreeMap<>();
        for (Volume volume : in.group().volumes()) {
            MirrorState state = in.mirrors().get(volume.name());
            if (state != null && volume.kind().mirrorsBlocks()) {
                end(in, state).ifPresent(end -> ends.put(volume.name(), end));
            }
        }
        boolean behind = ReasonCode.MIRROR_BEHIND.isIn(found);
        if (!behind
                || ends.isEmpty()
                || !Collections.min(ends.values())
                        .plus(Timings.CONSISTENCY_WINDOW)
                        .isBefore(Collections.max(ends.values()))) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.REPLICAS_APART.lossy(
                "the local replicas are not crash-consistent with each other: "
                        + ends.entrySet().stream()
                                .map(end -> end.getKey() + " dates from " + end.getValue())
                                .collect(Collectors.joining(", "))
                        + "; data that spans volumes, such as a database's log and tables, may be inconsistent",
                "to fail over with the local data, run: sfo failover "
                        + in.group().name() + " --accept-loss; then check the data that spans volumes"));
    }

    /** The time up to which the replica has its primary's writes; empty if it is incomplete. */
    private static Optional<Instant> end(Input in, MirrorState state) {
        return switch (state.sync()) {
            case REPLICATING -> in.lastSign();
            case LOST, CLEAN, SOLO, BLOCKED, OUTDATED -> state.since();
            case INCONSISTENT ->
                state.since().filter(since -> state.otherCopies().older());
            default -> Optional.empty();
        };
    }

    /** Reports that the writes since the last replicated snapshot are lost. */
    private static List<Reason> snapshotLoss(Input in, Volume volume, MirrorState state) {
        return List.of((state.sync() == Sync.REPLICATING ? ReasonCode.BY_SNAPSHOTS : ReasonCode.MIRROR_BEHIND)
                .lossy(
                        "the local replica of volume " + volume.name() + " is the snapshot taken at " + since(state)
                                + ": later writes on " + in.from() + " are missing",
                        "to fail over with the local data, run: sfo failover "
                                + in.group().name()
                                + " --accept-loss; the missing writes are saved as a split-brain copy on "
                                + in.from() + " when it returns"));
    }

    /** @param alone the mirror state that shows when the primary became standalone */
    private static Reason behindPrimary(Input in, Volume volume, MirrorState alone) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                "the local replica of volume " + volume.name() + " is out of date: "
                        + (alone.sync() == Sync.OUTDATED && !alone.detail().isEmpty()
                                ? "its state dates from " + since(alone) + "; " + alone.detail()
                                : "the primary on " + in.from() + " has been standalone since " + since(alone)),
                "to fail over and lose the writes since then, run: sfo failover "
                        + in.group().name() + " --accept-loss");
    }

    /**
     * Reports a replica as behind if its primary has announced that it is standalone. The replica itself may not notice
     * the lost link until DRBD's ping interval (ping-int) has passed.
     */
    private static List<Reason> unnoticed(Input in, Volume volume) {
        return in.said().stream()
                .filter(said -> said.volume().equals(volume.name()) && said.sync() == Sync.SOLO)
                .map(said -> behindPrimary(in, volume, said))
                .toList();
    }

    /**
     * Assesses a replica whose replication has stopped. It is up to date if the primary went down at the same time, or
     * if nothing was served after a clean stop. This must be proved, because a silent primary may have continued
     * standalone (ADR 0006).
     */
    private static List<Reason> lost(Input in, Volume volume, MirrorState state, String check) {
        boolean saidAlone = in.said().stream()
                .anyMatch(s -> s.volume().equals(volume.name()) && (s.sync() == Sync.SOLO || s.sync() == Sync.SYNCING));
        boolean diedThen = in.death()
                .filter(death -> state.since()
                        .filter(lost -> !death.isAfter(lost.plus(Timings.PROOF_WINDOW)))
                        .isPresent())
                .filter(death -> in.lastSign().filter(death::isBefore).isEmpty())
                .isPresent();
        if (diedThen && !saidAlone) {
            return List.of();
        }
        return List.of(ReasonCode.MIRROR_BEHIND.lossy(
                "the local replica of volume " + volume.name() + " may be missing writes since " + since(state) + ": "
                        + in.from() + " last responded at "
                        + in.lastSign().map(Instant::toString).orElse("an unknown time")
                        + (saidAlone
                                ? " and had continued standalone"
                                : ", and there is no proof that it stopped when replication did"),
                check + "; to fail over with the local data, run: sfo failover "
                        + in.group().name() + " --accept-loss"));
    }

    private static String since(MirrorState state) {
        return state.since().map(Instant::toString).orElse("an unknown time");
    }

    /**
     * The reasons why the liveness report does not permit a failover. A shared disk without a reservation also requires
     * that the peer is powered off.
     *
     * @param unguarded why each volume's shared disk cannot block the peer's writes
     */
    public static List<Reason> dossier(GroupDefinition group, DossierView dossier, Map<String, String> unguarded) {
        List<Reason> reasons = new ArrayList<>();
        boolean off = Finding.OFF.isIn(dossier.evidence());
        for (Volume volume : group.volumes()) {
            String why = unguarded.get(volume.name());
            if (why != null && !off) {
                reasons.add(ReasonCode.DISK_UNGUARDED.blocks(
                        "volume " + volume.name() + " is on " + volume.shared().orElseThrow()
                                + ", which is shared with " + dossier.appliance()
                                + "; an unresponsive appliance may still be writing, and nothing blocks its writes: "
                                + why,
                        "add fence { agent = … } to the entry of " + dossier.appliance()
                                + " in this appliance's settings; or, if you have verified that " + dossier.appliance()
                                + " is powered off, run: sfo failover "
                                + group.name() + " --override \"REASON\""));
            }
        }
        for (EvidenceView evidence : dossier.evidence()) {
            if (Finding.ALIVE.isOf(evidence)) {
                boolean address = evidence.channel().startsWith("failover address");
                reasons.add((address ? ReasonCode.ADDRESS_ANSWERS : ReasonCode.PEER_ALIVE)
                        .blocks(
                                evidence.channel() + ": " + evidence.detail(),
                                "for a planned switchover, run: sfo move " + group.name() + "; if "
                                        + dossier.appliance() + " has failed, power it off, then run: sfo failover "
                                        + group.name()));
            }
        }
        if (Verdict.UNKNOWN.isOf(dossier)) {
            reasons.add(ReasonCode.DEATH_UNPROVED.blocks(
                    "cannot confirm that " + dossier.appliance()
                            + " is down: no probe in the liveness report is conclusive",
                    "check this appliance's network cables; or, if you have verified that " + dossier.appliance()
                            + " is powered off, run: sfo failover " + group.name() + " --override \"REASON\""));
        }
        return reasons;
    }
}
