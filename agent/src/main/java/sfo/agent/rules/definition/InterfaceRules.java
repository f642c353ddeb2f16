package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;

/**
 * Changes the addresses, gateways, routes or NICs of a failover interface, and checks that the members can apply the
 * change.
 */
public final class InterfaceRules {
    private InterfaceRules() {}

    /** @throws Invalid if the group has no such interface */
    public static FailoverInterface slot(GroupDefinition group, String name) {
        return group.interfaces().stream()
                .filter(slot -> slot.slot().equals(name))
                .findFirst()
                .orElseThrow(() -> new Invalid(
                        "slot",
                        name,
                        "one of "
                                + group.interfaces().stream()
                                        .map(FailoverInterface::slot)
                                        .collect(Collectors.joining(", "))));
    }

    /** @throws Invalid if the change does not fit the group */
    public static GroupDefinition changed(GroupDefinition group, Requests.InterfaceChange change) {
        FailoverInterface was = slot(group, change.slot());
        Map<String, Nic> nics = new HashMap<>(was.nics());
        change.nics().forEach((member, nic) -> {
            if (!group.members().contains(member)) {
                throw new Invalid(
                        "NIC",
                        member + "=" + nic.device(),
                        "a NIC of a member, one of " + String.join(", ", group.members()));
            }
            nics.put(member, nic);
        });
        FailoverInterface is = new FailoverInterface(
                was.slot(),
                change.addresses().isEmpty() ? was.addresses() : change.addresses(),
                was.mac(),
                change.gateways().orElse(was.gateways()),
                change.routes().orElse(was.routes()),
                Map.copyOf(nics));
        GroupDefinition changed = group.withInterfaces(group.interfaces().stream()
                .map(slot -> slot.equals(was) ? is : slot)
                .toList());
        // Validate the kernel's iSCSI server again, because it needs an IPv4 address.
        return changed.byKernel().contains(KernelServer.ISCSI)
                ? DefinitionRules.byKernel(changed, KernelServer.ISCSI, true)
                : changed;
    }

    /** The addresses of {@code slot} that are not on any interface of {@code before}. Prefix lengths are ignored. */
    public static List<Cidr> added(GroupDefinition before, FailoverInterface slot) {
        return slot.addresses().stream()
                .filter(address -> before.interfaces().stream()
                        .flatMap(old -> old.addresses().stream())
                        .noneMatch(old -> old.host().equals(address.host())))
                .toList();
    }

    /** The same interface with other addresses. */
    public static FailoverInterface withAddresses(FailoverInterface slot, List<Cidr> addresses) {
        return new FailoverInterface(slot.slot(), addresses, slot.mac(), slot.gateways(), slot.routes(), slot.nics());
    }

    /**
     * The reasons to refuse the change.
     *
     * @param active the appliance that serves the group; if there is none, members need not respond
     * @param surveys the surveys of the voters that responded, with the members' findings for {@code after}
     */
    public static List<Reason> against(
            GroupDefinition before,
            GroupDefinition after,
            String slot,
            Optional<String> active,
            List<SurveyView> surveys) {
        FailoverInterface was = slot(before, slot);
        FailoverInterface is = slot(after, slot);
        List<Reason> reasons = new ArrayList<>();
        for (String member : after.members()) {
            Optional<SurveyView> survey = SurveyView.of(member, surveys);
            if (survey.isEmpty()) {
                active.ifPresent(serving -> reasons.add(silent(member)));
            } else {
                GroupDefinition added = after.withInterfaces(List.of(withAddresses(is, added(before, is))));
                ReadinessRules.addressesTaken(added, survey.get().nics())
                        .forEach(taken -> reasons.add(
                                ReadinessRules.taken("on " + member + ", " + taken.text(), "choose another address")));
                boolean otherNic =
                        !Objects.equals(was.nics().get(member), is.nics().get(member));
                if (otherNic) {
                    reasons.addAll(againstNic(added, was, survey.get(), active.equals(Optional.of(member))));
                }
                if (otherNic || !was.gateways().equals(is.gateways())) {
                    survey.get().findings().stream()
                            .filter(found -> (ReasonCode.GATEWAY_SILENT.isOf(found)
                                            || (otherNic && found.resource().equals(slot)))
                                    && found.weight() == Weight.BLOCKS)
                            .forEach(reasons::add);
                }
            }
        }
        surveys.forEach(survey -> Prerequisites.toVote(after, survey).ifPresent(reasons::add));
        return List.copyOf(reasons);
    }

    public static Reason silent(String member) {
        return ReasonCode.MEMBER_SILENT.blocks(
                member + " is not responding, and every member must know of the change",
                "start the agent on " + member + " or repair the network");
    }

    /**
     * @param group the new definition, reduced to the changed interface
     */
    private static List<Reason> againstNic(
            GroupDefinition group, FailoverInterface was, SurveyView survey, boolean serves) {
        String member = survey.appliance();
        Nic nic = Objects.requireNonNull(group.interfaces().get(0).nics().get(member));
        Nic old = was.nics().getOrDefault(member, nic);
        // The active appliance cannot switch to or from a spare NIC. The saga has one checkpoint per interface, so it
        // could not return both the old and the new spare NIC to the host.
        if (serves && (nic.use() == Nic.Use.SPARE || old.use() == Nic.Use.SPARE)) {
            return List.of(ReasonCode.NIC_UNUSABLE.blocks(
                    member + " is serving the group, and only a standby can change to or from a spare NIC",
                    "first move the group to another member: sfo move " + group.name()));
        }
        List<String> devices = survey.nics().stream().map(NicView::device).toList();
        if (!devices.contains(nic.device())) {
            return List.of(ReasonCode.NIC_MISSING.blocks(
                    "NIC " + nic.device() + " does not exist on " + member,
                    "choose one of " + String.join(", ", devices)));
        }
        return HostRules.nics(group, member, survey.nics());
    }
}
