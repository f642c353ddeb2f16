package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Decides which obstacles to a failover can be resolved by fencing, and what a fence device's report proves. */
public final class FenceRules {
    static final Predicate<Reason> DOUBTS = ReasonCode.anyOf(
            ReasonCode.DEATH_UNPROVED, ReasonCode.LEASE_UNKNOWN, ReasonCode.LEASE_EXTENDED, ReasonCode.DISK_UNGUARDED);
    private static final Predicate<Reason> LIFE = ReasonCode.anyOf(ReasonCode.PEER_ALIVE, ReasonCode.ADDRESS_ANSWERS);

    private FenceRules() {}

    /** Whether the reason concerns the peer's liveness. Only an operator's override can dismiss such a reason. */
    static boolean isOfDeath(Reason reason) {
        return DOUBTS.test(reason) || LIFE.test(reason);
    }

    /**
     * Without a lease, automatic failover needs a fence device for every other member.
     *
     * @param fenceable the appliances that {@code self} can power off
     */
    public static List<Reason> forAutoFailover(GroupDefinition group, String self, List<String> fenceable) {
        return group.members().stream()
                .filter(member -> group.autoFailover().isPresent()
                        && group.lease().isEmpty()
                        && group.members().contains(self))
                .filter(member -> !member.equals(self) && !fenceable.contains(member))
                .map(member -> ReasonCode.AUTO_FAILOVER_UNSAFE.warns(
                        self + " cannot fail over from " + member + " automatically: the group has no lease, and "
                                + self + " has no fence device for " + member,
                        "add the device to the settings of " + self + ", or run: sfo group set " + group.name()
                                + " --lease 3"))
                .toList();
    }

    /** @param off whether the device reported the power as off */
    public static EvidenceView evidence(String agent, boolean off, String detail) {
        return (off ? Finding.OFF : Finding.PROVES_NOTHING).on("fence device, " + agent, detail);
    }

    /**
     * The reasons that block fencing. Uncertainty about whether the peer is down is left out, because fencing resolves
     * it. A response from the peer blocks fencing unless the operator passed {@code --fence}.
     */
    public static List<Reason> against(List<Reason> reasons, boolean living, String group) {
        return reasons.stream()
                .filter(r -> !DOUBTS.test(r) && !(living && LIFE.test(r)))
                .map(r -> LIFE.test(r)
                        ? r.withRemedy("to fence the appliance even though it still responds, run: sfo failover "
                                + group + " --fence")
                        : r)
                .toList();
    }

    /** The reasons that a confirmed power-off removes. */
    public static List<Reason> doubts(List<Reason> reasons) {
        return reasons.stream().filter(DOUBTS).toList();
    }

    /** Points out the contradiction if the peer still responds after its fence device reported it as off. */
    public static List<Reason> afterwards(List<Reason> reasons, String agent) {
        return reasons.stream()
                .map(r -> LIFE.test(r)
                        ? new Reason(
                                r.code(),
                                r.weight(),
                                r.text() + "; however, " + agent + " reports that the appliance is powered off",
                                "check in this appliance's settings that the fence device controls the correct appliance")
                        : r)
                .toList();
    }

    /**
     * Why the fence device cannot be relied on, judging by its status.
     *
     * @param off the reported power state; empty if the query failed, as {@code detail} explains
     * @param lives whether the appliance has just responded
     */
    public static Optional<Reason> readiness(
            String appliance, String agent, Optional<Boolean> off, String detail, boolean lives) {
        if (off.isEmpty()) {
            return Optional.of(ReasonCode.FENCE_SILENT.blocks(
                    "the fence device of " + appliance + " is not responding: " + detail,
                    "check the fence entry in this appliance's settings, and run: sfo plugin list"));
        }
        return off.filter(is -> is && lives)
                .map(
                        wrong -> ReasonCode.FENCE_WRONG.blocks(
                                agent + " reports that " + appliance + " is powered off, but " + appliance
                                        + " is still responding: " + detail,
                                "correct the fence entry in this appliance's settings: the device controls a different machine"));
    }
}
