package sfo.agent.rules.readiness;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Readiness of the members' NICs and certificates. */
public final class HostRules {
    private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);

    private HostRules() {}

    /** The problems that would prevent a standby from bringing up the group's interfaces. */
    public static List<Reason> nics(GroupDefinition group, String appliance, List<NicView> nics) {
        return group.interfaces().stream()
                .flatMap(slot ->
                        nicOf(slot, appliance, nics).flatMap(nic -> fault(group, slot, appliance, nic)).stream())
                .toList();
    }

    private static Optional<Reason> fault(
            GroupDefinition group, FailoverInterface slot, String appliance, NicView nic) {
        String subject = "NIC " + nic.device() + " of " + appliance;
        boolean spare = Objects.requireNonNull(slot.nics().get(appliance)).use() == Nic.Use.SPARE;
        if (!nic.portOf().isEmpty()) {
            String option = (slot.slot().equals("fo0") ? " --nic " : " --fo1-nic ") + nic.portOf();
            return unusable(
                    subject + " is a port of " + nic.portOf() + " and cannot carry " + slot.slot(),
                    "to use " + nic.portOf() + " instead, run: sfo group replace " + group.name() + " " + appliance
                            + " " + appliance + option);
        }
        if (spare && !nic.use().equals("free")) {
            return unusable(
                    subject + " is not spare: " + nic.use(), "remove the NIC from the host's network configuration");
        }
        // Embedded hosts report no MTU, and can serve without a carrier.
        return !spare && !nic.carrier() && nic.mtu() > 0
                ? unusable(
                        subject + " is down or has no carrier",
                        "check its cable; on " + appliance + ", run: ip link set " + nic.device() + " up")
                : Optional.empty();
    }

    private static Optional<Reason> unusable(String text, String remedy) {
        return Optional.of(ReasonCode.NIC_UNUSABLE.blocks(text, remedy));
    }

    /**
     * Reports differing MTUs among the members' NICs. A failover interface inherits the MTU of its NIC, so clients
     * would see it change.
     */
    public static List<Reason> mtus(GroupDefinition group, List<SurveyView> surveys) {
        List<Reason> found = new ArrayList<>();
        for (FailoverInterface slot : group.interfaces()) {
            Map<Integer, String> examples = new TreeMap<>();
            for (SurveyView survey : surveys) {
                nicOf(slot, survey.appliance(), survey.nics())
                        .filter(nic -> nic.mtu() > 0)
                        .ifPresent(nic -> examples.put(
                                nic.mtu(), nic.mtu() + " on " + nic.device() + " of " + survey.appliance()));
            }
            if (examples.size() > 1) {
                found.add(ReasonCode.MTU_DIFFERS.warns(
                        "the MTU for " + slot.slot() + " is " + String.join(" but ", examples.values())
                                + "; large transfers can hang after a failover",
                        "set the same MTU on every member"));
            }
        }
        return found;
    }

    private static Optional<NicView> nicOf(FailoverInterface slot, String appliance, List<NicView> nics) {
        return Optional.ofNullable(slot.nics().get(appliance))
                .flatMap(wanted -> nics.stream()
                        .filter(nic -> nic.device().equals(wanted.device()))
                        .findFirst());
    }

    public static Optional<Reason> certificate(String appliance, String file, Instant expiry, Instant now) {
        return now.plus(CERTIFICATE_NOTICE).isBefore(expiry)
                ? Optional.empty()
                : Optional.of(ReasonCode.CERTIFICATE_EXPIRING.warns(
                        "certificate " + file + " on " + appliance
                                + (now.isBefore(expiry) ? " expires at " : " expired at ") + expiry
                                + "; agents and mirrors cannot connect after that",
                        "on " + appliance + ", run: sfo cert renew"));
    }

    public static Reason incomplete(String appliance, String why) {
        return ReasonCode.CHECK_INCOMPLETE.warns(
                appliance + " could not be checked completely: " + why,
                "try again, and see the agent's log on " + appliance);
    }
}
