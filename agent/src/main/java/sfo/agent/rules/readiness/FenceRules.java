package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Decides which objections to a failover fencing removes, and what a fence device's report proves. */
public final class FenceRules {
    static final Predicate<Reason> DOUBTS =
            ReasonCode.anyOf(ReasonCode.DEATH_UNPROVED, ReasonCode.LEASE_UNKNOWN, ReasonCode.DISK_UNGUARDED);
    private static final Predicate<Reason> LIFE = ReasonCode.anyOf(ReasonCode.PEER_ALIVE, ReasonCode.ADDRESS_ANSWERS);

    private FenceRules() {}

    /** Whether it is about the death of an appliance: what a written word of the operator can set aside, and nothing else. */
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
                                + " --lease 4"))
                .toList();
    }

    /** @param off whether the device said so when it was asked */
    public static EvidenceView evidence(String agent, boolean off, String detail) {
        return (off ? Finding.OFF : Finding.PROVES_NOTHING).on("fence device, " + agent, detail);
    }

    /**
     * Reasons against a failover that do not stand in the way of switching the appliance off: doubts whether it is dead, which
     * that ends. Signs of life stand in the way, unless the operator wants it switched off all the same.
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

    /** The same, of an appliance that is said to be off. */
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
     * What stands in the way of switching an appliance off, as far as asking tells.
     *
     * @param off what the device says; empty if it says nothing, with {@code detail} why
     * @param lives whether the appliance was heard just now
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
