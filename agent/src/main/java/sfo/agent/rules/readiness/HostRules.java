package sfo.agent.rules.readiness;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Cidr;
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
                        nicOf(slot, appliance, nics).flatMap(nic -> fault(group, slot, appliance, nic, nics)).stream())
                .toList();
    }

    private static Optional<Reason> fault(
            GroupDefinition group, FailoverInterface slot, String appliance, NicView nic, List<NicView> nics) {
        String subject = "NIC " + nic.device() + " of " + appliance;
        Nic wanted = Objects.requireNonNull(slot.nics().get(appliance));
        boolean spare = wanted.use() == Nic.Use.SPARE;
        if (!nic.portOf().isEmpty()) {
            return unusable(
                    subject + " is a port of " + nic.portOf() + " and cannot carry " + slot.slot(),
                    replacement(group, slot, appliance, nics));
        }
        if (spare && !nic.use().equals("free")) {
            return unusable(
                    subject + " is not spare: " + nic.use(), "remove the NIC from the host's network configuration");
        }
        // Skip the carrier check on embedded hosts, which report no MTU and can serve without a carrier.
        return !spare && !nic.carrier() && nic.mtu() > 0
                ? unusable(
                        subject + " is down or has no carrier",
                        "check its cable; on " + appliance + ", run: ip link set " + nic.device() + " up")
                : Optional.empty();
    }

    /** For each finding about a missing NIC, suggests the command that switches to the most likely replacement NIC. */
    public static List<Reason> withReplacements(
            List<Reason> reasons, GroupDefinition group, String appliance, List<NicView> nics) {
        return reasons.stream()
                .map(reason -> group.interfaces().stream()
                        .filter(slot -> ReasonCode.NIC_MISSING.isOf(reason)
                                && slot.slot().equals(reason.resource()))
                        .findFirst()
                        .map(slot -> reason.withRemedy(replacement(group, slot, appliance, nics)))
                        .orElse(reason))
                .toList();
    }

    /** The advice for a NIC that is missing, or has become a port of a bond or bridge. */
    static String replacement(GroupDefinition group, FailoverInterface slot, String appliance, List<NicView> nics) {
        Nic was = slot.nics().getOrDefault(appliance, new Nic("DEVICE", Nic.Use.SHARED));
        Optional<String> master = nicOf(slot, appliance, nics).map(port -> topmost(port.portOf(), nics));
        List<String> fitting = nics.stream()
                .filter(nic -> nic.portOf().isEmpty()
                        && (was.use() == Nic.Use.SPARE ? nic.use().equals("free") : isInNetwork(nic, slot)))
                .map(NicView::device)
                .toList();
        Nic next = new Nic(
                master.orElse(fitting.size() == 1 ? fitting.get(0) : "DEVICE"),
                master.isPresent() ? Nic.Use.SHARED : was.use(),
                was.ipvlan(),
                was.noMacTest());
        return "to use " + next.device() + " instead, run: " + next.command(group.name(), slot.slot(), appliance);
    }

    /** The topmost device above this one. There can be several levels, as when a bond is a port of a bridge. */
    private static String topmost(String device, List<NicView> nics) {
        return nics.stream()
                .filter(nic -> nic.device().equals(device) && !nic.portOf().isEmpty())
                .findFirst()
                .map(port -> topmost(port.portOf(), nics))
                .orElse(device);
    }

    private static boolean isInNetwork(NicView nic, FailoverInterface slot) {
        return nic.addresses().stream()
                .filter(own -> own.contains("/"))
                .map(Cidr::parse)
                .anyMatch(own ->
                        slot.addresses().stream().anyMatch(address -> own.contains(address) || address.contains(own)));
    }

    /**
     * Reports NICs that would carry both a macvlan and an ipvlan interface. Linux does not allow that, so the second
     * interface would fail to start.
     */
    public static List<Reason> mixedKinds(GroupDefinition group, List<GroupDefinition> known, String appliance) {
        List<GroupDefinition> all = Stream.concat(
                        Stream.of(group),
                        known.stream().filter(other -> !other.name().equals(group.name())))
                .toList();
        List<Nic> used = all.stream()
                .flatMap(each -> each.interfaces().stream())
                .flatMap(slot -> Stream.ofNullable(slot.nics().get(appliance)))
                .toList();
        return group.interfaces().stream()
                .flatMap(slot -> Stream.ofNullable(slot.nics().get(appliance))
                        .filter(nic -> !nic.ipvlan() && used.contains(nic.withIpvlan()))
                        .map(nic -> ReasonCode.NIC_UNUSABLE.blocks(
                                "NIC " + nic.device() + " of " + appliance
                                        + " is to carry an ipvlan of another interface, and cannot also carry a macvlan for "
                                        + slot.slot(),
                                "run: " + nic.withIpvlan().command(group.name(), slot.slot(), appliance))))
                .toList();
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

    public static Reason duplicated(String appliance) {
        return ReasonCode.APPLIANCE_DUPLICATED.warns(
                "two machines answer as " + appliance
                        + ", such as a virtual machine and its clone, or it was set back to a snapshot with memory",
                "power the copy off, and remove its /etc/sfo before you connect it again; this warning ends an hour after its last answer");
    }
}
