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
     * What is known when a failover is asked for.
     *
     * @param mirrors this appliance's side of each volume
     * @param said what the failed appliance said of its side when it served last
     * @param lastSign the failed appliance's last sign of life on any channel, as seen from here
     * @param death when it was dead as far as every channel tells: the first time after its last sign that this is known
     * @param backup what is wrong with the newest backup of the failed appliance; empty if it is good
     * @param devices this appliance's NICs
     * @param lacks what adapters of this group lack here
     * @param startedAtBoot lines of this host's own settings that start the same things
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
            List<String> lacks,
            List<String> startedAtBoot) {}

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
        apart(in, reasons).ifPresent(reasons::add);
        reasons.addAll(missingNics(in.group(), in.self(), in.devices()));
        Prerequisites.reason(in.self(), in.lacks(), Weight.BLOCKS).ifPresent(reasons::add);
        for (String line : in.startedAtBoot()) {
            reasons.add(ReasonCode.STARTED_AT_BOOT.blocks(
                    "this host is configured to start a resource of the group at boot: " + line,
                    "remove or disable that line"));
        }
        return reasons;
    }

    public static List<Reason> missingNics(GroupDefinition group, String appliance, List<String> devices) {
        List<Reason> reasons = new ArrayList<>();
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(appliance);
            if (nic == null || !devices.contains(nic.device())) {
                reasons.add(ReasonCode.NIC_MISSING.blocks(
                        "interface " + slot.slot() + " requires NIC "
                                + (nic == null ? "(none specified)" : nic.device())
                                + " of " + appliance + ", which does not exist; available NICs: "
                                + String.join(", ", devices),
                        "to see the configured NICs, run: sfo group show " + group.name()));
            }
        }
        return reasons;
    }

    /** Something that the group needs is another's on this host, and stays so. */
    public static Reason taken(String what, String mend) {
        return ReasonCode.TAKEN_HERE.blocks(what, mend);
    }

    /** Failover addresses that this host has itself, outside of any group host. */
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
        String check = "for details, run: sfo cdp show " + in.group().name() + "/" + volume.name();
        if (state == null) {
            return List.of(
                    ReasonCode.MIRROR_MISSING.blocks("this appliance has no record of volume " + volume.name(), check));
        }
        if (!volume.kind().hasReplica() && state.sync() != Sync.FAILED && !ReplicaRules.isMissing(state)) {
            return List.of(); // one disk, which is never behind
        }
        boolean ofAnother =
                !List.of(in.from(), in.self()).contains(state.claim().appliance());
        if (!in.group().replicas().isEmpty()
                && ofAnother
                && List.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN).contains(state.sync())) {
            return List.of(wentOn(in, volume, state)); // The replica predates the active appliance.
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
            case REPLICATING -> bySnapshots ? olderThanLost(in, volume, state) : unnoticed(in, volume);
            case LOST -> bySnapshots ? olderThanLost(in, volume, state) : lost(in, volume, state, check);
            case CLEAN -> lost(in, volume, state, check);
            case SOLO, BLOCKED, OUTDATED -> List.of(wentOn(in, volume, state));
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
     * Replicas of which one is behind, and another has what was written after that: of a database with its log on one and its
     * tables on the other, nothing may be left that it can use. Those by snapshots are each of their own time anyway.
     */
    private static Optional<Reason> apart(Input in, List<Reason> found) {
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

    /** Until when it has what its primary had; empty if it is not whole. */
    private static Optional<Instant> end(Input in, MirrorState state) {
        return switch (state.sync()) {
            case REPLICATING -> in.lastSign();
            case LOST, CLEAN, SOLO, BLOCKED, OUTDATED -> state.since();
            case INCONSISTENT ->
                state.since().filter(since -> state.otherCopies().older());
            default -> Optional.empty();
        };
    }

    /** Between two snapshots a primary acknowledges what no other side has: however it died, that is lost. */
    private static List<Reason> olderThanLost(Input in, Volume volume, MirrorState state) {
        return List.of((state.sync() == Sync.REPLICATING ? ReasonCode.BY_SNAPSHOTS : ReasonCode.MIRROR_BEHIND)
                .lossy(
                        "the local replica of volume " + volume.name() + " is the snapshot taken at " + since(state)
                                + ": later writes on " + in.from() + " are missing",
                        "to fail over with the local data, run: sfo failover "
                                + in.group().name()
                                + " --accept-loss; the missing writes are saved as a split-brain copy on "
                                + in.from() + " when it returns"));
    }

    /** @param alone one of its sides, with the time since when */
    private static Reason wentOn(Input in, Volume volume, MirrorState alone) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                "the local replica of volume " + volume.name() + " is out of date: "
                        + (alone.sync() == Sync.OUTDATED && !alone.detail().isEmpty()
                                ? "its state dates from " + since(alone) + "; " + alone.detail()
                                : "the primary on " + in.from() + " has been standalone since " + since(alone)),
                "to fail over and lose the writes since then, run: sfo failover "
                        + in.group().name() + " --accept-loss");
    }

    /** A replica may take up to DRBD's ping-int to notice that its link is broken, and its primary may have told so before. */
    private static List<Reason> unnoticed(Input in, Volume volume) {
        return in.said().stream()
                .filter(said -> said.volume().equals(volume.name()) && said.sync() == Sync.SOLO)
                .map(said -> wentOn(in, volume, said))
                .toList();
    }

    /**
     * A replica is up to date if its primary stopped when replication did, or if nothing was served after a clean stop. That
     * needs proof: a silent primary may have continued standalone (ADR 0006).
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
     * The reasons in a dossier that does not prove death, or not as surely as a disk needs it that both appliances reach.
     *
     * @param unguarded by volume on such a disk, why that takes writes of others while it is served here; none that does not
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
