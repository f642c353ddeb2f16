package sfo.agent.cli.apply;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.group.GroupDraft;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.config.load.Section;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Names;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Tiebreaker;

/** Plans the creation of a group, or the changes of its voters and failover interfaces. */
record GroupPlanner(ApplyPlan plan, Section file) {
    private static final String CREDENTIALS = "tiebreaker-credentials";

    /** Reads the group without its resources. Invalid values are replaced by harmless placeholders. */
    static GroupDefinition read(Section file, ApplyPlan.Site site) {
        String name = file.required("group", "the group's name", text -> Names.name("group", text))
                .orElse("unnamed");
        Function<String, String> appliance = text -> {
            if (!site.appliances().contains(text)) {
                throw new Invalid("appliance", text, Subcommand.oneOf(site.appliances()));
            }
            return text;
        };
        List<String> members = file.values("members", appliance);
        String home = file.value("home", appliance)
                .orElse(members.stream().findFirst().orElse(""));
        List<FailoverInterface> interfaces = new ArrayList<>();
        for (Section object : file.objects("interfaces")) {
            String slot = "fo" + interfaces.size();
            Function<String, MacChoice> mac = text -> GroupDraft.mac(text, name, slot, members);
            interfaces.add(new FailoverInterface(
                    slot,
                    object.values("addresses", Cidr::parse),
                    object.value("mac", mac).orElseGet(() -> mac.apply("auto")),
                    object.values("gateways", text -> Cidr.literal("gateway", text)),
                    object.values("routes", GroupDraft::route),
                    object.entries("nics", Nic::parse)));
            object.unknownKeys();
            if (!object.isFaulty()
                    && interfaces.get(interfaces.size() - 1).addresses().isEmpty()) {
                object.reject("addresses \"\": expected a list such as [ \"10.77.0.100/24\" ]");
            }
        }
        if (interfaces.isEmpty() || interfaces.size() > 2) {
            file.problem("interfaces", "a list of one or two failover interfaces");
        }
        Optional<Lease> lease = file.value(
                        "lease",
                        text -> text.equals("off")
                                ? Optional.<Lease>empty()
                                : Optional.of(new Lease(Values.number(text))))
                .flatMap(Function.identity());
        List<String> witnesses =
                file.values("witnesses", appliance).stream().distinct().sorted().toList();
        // The ID is a placeholder for planning. The command chooses the real one.
        Optional<Tiebreaker> tiebreaker = file.value(
                        "tiebreaker",
                        text -> Optional.of(text)
                                .filter(given -> !given.equals("off"))
                                .map(given -> Tiebreaker.parse(given, "0", !file.has(CREDENTIALS))))
                .flatMap(Function.identity());
        boolean readable = !file.isFaulty();
        GroupDefinition group = new GroupDefinition(name, 1, home, members, interfaces, List.of(), List.of())
                .on(new Terms(witnesses, lease).withTiebreaker(tiebreaker));
        if (readable) {
            Section where = file.objects("interfaces").get(0);
            new GroupDraft(
                            name,
                            home,
                            members,
                            interfaces,
                            members,
                            List.of(),
                            GroupDraft.taken(name, site.groups()),
                            group.terms())
                    .problems()
                    .forEach(problem -> (problem.matches("(members|home|witness) .*") ? file : where).reject(problem));
        }
        return group;
    }

    void plan(GroupDefinition wanted, boolean exists) {
        String credentials = file.value(CREDENTIALS, Values::absolutePath)
                .map(String::valueOf)
                .orElse("");
        if (!credentials.isEmpty() && wanted.tiebreaker().isEmpty() && !file.isFaulty()) {
            file.problem("tiebreaker", "a share such as \"smb://nas/sfo\", because the file has " + CREDENTIALS);
        }
        if (!exists) {
            file.check(() -> ProtectionRules.checked(wanted, wanted));
            create(wanted, credentials);
        } else if (!file.isFaulty() && hasSameMembers(wanted)) {
            file.check(() -> changeVoters(wanted, credentials));
            wanted.interfaces().forEach(this::change);
        }
    }

    private void create(GroupDefinition group, String credentials) {
        Arguments command = new Arguments("group create", group.name())
                .with("member", group.members())
                .with("home", group.home())
                .with("witness", group.witnesses())
                .with("tiebreaker", group.tiebreaker().map(Tiebreaker::url).orElse(""))
                .with(CREDENTIALS, credentials)
                .with("lease", group.lease().stream().map(Lease::seconds).toList());
        for (FailoverInterface slot : group.interfaces()) {
            String prefix = slot.slot().equals("fo0") ? "" : slot.slot() + "-";
            withNetwork(command, prefix, slot).with(prefix + "mac", GroupExport.mac(slot.mac()));
        }
        plan.differs(Action.CREATE, "group " + group.name(), "on " + String.join(", ", group.members()));
        plan.run(command);
        plan.draft = GroupSetting.forNewGroup(plan.draft);
    }

    private static Arguments withNetwork(Arguments command, String prefix, FailoverInterface slot) {
        return command.with(prefix + "address", slot.addresses())
                .with(
                        prefix + "gateway",
                        slot.gateways().stream()
                                .map(InetAddress::getHostAddress)
                                .toList())
                .with(
                        prefix + "route",
                        slot.routes().stream().map(GroupExport::route).toList())
                .with(prefix + "nic", GroupExport.nics(slot));
    }

    /**
     * Checks that the file keeps the current members. A membership change moves data or the group, so {@code apply}
     * refers the operator to the dedicated commands.
     */
    private boolean hasSameMembers(GroupDefinition wanted) {
        GroupDefinition group = plan.draft;
        if (!Set.copyOf(wanted.members()).equals(Set.copyOf(group.members()))) {
            file.problem(
                    "members",
                    String.join(", ", group.members())
                            + "; to change them, first use sfo group add, remove or replace");
        }
        if (file.has("home") && !wanted.home().equals(group.home())) {
            file.problem("home", group.home() + "; to change it, first use sfo move and sfo adopt");
        }
        if (wanted.interfaces().size() != group.interfaces().size()) {
            file.problem("interfaces", group.interfaces().size() + " of them, because their number cannot be changed");
        }
        return !file.isFaulty();
    }

    private void changeVoters(GroupDefinition wanted, String credentials) {
        GroupDefinition group = plan.draft;
        List<String> more = wanted.witnesses().stream()
                .filter(witness -> !group.witnesses().contains(witness))
                .toList();
        more.forEach(witness -> plan.differs(Action.CREATE, "witness " + witness, ""));
        List<String> fewer = group.witnesses().stream()
                .filter(witness -> !wanted.witnesses().contains(witness) && plan.removes("witness " + witness))
                .toList();
        boolean newLease = !wanted.lease().equals(group.lease()) && (file.has("lease") || plan.removes("lease"));
        if (newLease && file.has("lease")) {
            plan.differs(Action.UPDATE, "lease", seconds(group.lease()) + " -> " + seconds(wanted.lease()));
        }
        boolean newLogin = !credentials.isEmpty()
                && group.tiebreaker().filter(Tiebreaker::guest).isPresent();
        boolean newShare = (newLogin || !share(wanted).equals(share(group)))
                && (file.has("tiebreaker") || plan.removes("tiebreaker"));
        if (newShare && file.has("tiebreaker")) {
            plan.differs(
                    Action.UPDATE,
                    "tiebreaker",
                    share(group) + " -> " + share(wanted) + (newLogin ? ", with credentials" : ""));
        }
        if (newShare || newLease || !more.isEmpty() || !fewer.isEmpty()) {
            Optional<Optional<Lease>> lease = newLease ? Optional.of(wanted.lease()) : Optional.empty();
            plan.draft = DefinitionRules.withTerms(
                            group,
                            new Requests.TermsChange(
                                    plan.name,
                                    lease,
                                    more,
                                    fewer,
                                    Optional.empty(),
                                    newShare ? Optional.of(wanted.tiebreaker()) : Optional.empty()))
                    .settled();
            plan.run(new Arguments("group set", plan.name)
                    .with("lease", lease.map(GroupPlanner::seconds).orElse(""))
                    .with("tiebreaker", newShare ? share(wanted) : "")
                    .with(CREDENTIALS, newShare ? credentials : "")
                    .with("witness", more)
                    .with("no-witness", fewer));
        }
    }

    private static String share(GroupDefinition group) {
        return group.tiebreaker().map(Tiebreaker::url).orElse("off");
    }

    private static String seconds(Optional<Lease> lease) {
        return lease.map(it -> String.valueOf(it.seconds())).orElse("off");
    }

    private void change(FailoverInterface wanted) {
        FailoverInterface slot = InterfaceRules.slot(plan.draft, wanted.slot());
        Entry before = GroupExport.of(slot);
        Entry after = GroupExport.of(wanted);
        if (!before.changesTo(after).isEmpty()) {
            plan.differs(Action.UPDATE, "interface " + slot.slot(), before.changesTo(after));
        }
        if (!Objects.equals(before.values.remove("mac"), after.values.remove("mac"))) {
            plan.run(new Arguments("group set", plan.name)
                    .with("slot", slot.slot())
                    .with("mac", GroupExport.mac(wanted.mac())));
        }
        if (!before.changesTo(after).isEmpty()) {
            Arguments command = withNetwork(new Arguments("group set", plan.name), "", wanted)
                    .with("slot", slot.slot())
                    .with("no-gateway", wanted.gateways().isEmpty())
                    .with("no-route", wanted.routes().isEmpty());
            plan.add(new ApplyPlan.Command(command.list(), true));
        }
    }
}
