package sfo.agent.cli.group;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.OnOptionalGroup;
import sfo.agent.cli.command.Overrides;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Tiebreaker;

@Command(
        name = "group",
        description =
                "Manage groups: sets of appliances that can take over the same failover interfaces, volumes and shares.",
        subcommands = {
            GroupCommands.Create.class,
            GroupCommands.Show.class,
            GroupCommands.SetVerb.class,
            MembersCommands.Add.class,
            MembersCommands.Remove.class,
            MembersCommands.Replace.class,
            GroupCommands.Destroy.class
        })
public final class GroupCommands extends CommandGroup {
    @Command(
            name = "create",
            abbreviateSynopsis = true,
            description = {
                "Create a group, verify it on every member and start it on its home appliance.",
                "The command prompts for missing values, shows a summary and asks for confirmation."
            },
            footer = {
                "",
                "Specify a NIC as APPLIANCE=DEVICE. The agent creates a macvlan on the device, and the host can"
                        + " still use it. With \",spare\", the device is reserved for the group. With \",ipvlan\", the interface uses the device's own MAC address,"
                        + " for hypervisors that drop a second one. With \",no-mac-test\", the agent does not test for that.",
                "",
                "Examples:",
                "  sfo group create",
                "  sfo group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.100/24 -y",
                "  sfo group create g1 --member a --member b --nic a=eth2,spare --nic b=eth2,spare",
                "      --address 10.77.0.100 --mask 255.255.255.0 --gateway 10.77.0.254 -m 02:77:00:00:01:00",
                "      --fo1-nic a=eth3 --fo1-nic b=eth3 --fo1-address 10.78.0.100/24"
            })
    static final class Create extends Subcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "NAME",
                description = "The group's name: up to 32 of the characters a-z, 0-9, - and _.")
        @Nullable
        String name;

        @picocli.CommandLine.Mixin
        GroupForm form = new GroupForm();

        @picocli.CommandLine.Mixin
        TiebreakerForm tiebreaker = new TiebreakerForm();

        @picocli.CommandLine.Mixin
        SettingsForm settings = new SettingsForm(GroupSetting.AUTO_FAILOVER);

        @Override
        protected Answer run() {
            GroupDraft draft = new GroupWizard(session(), yes).complete(name, form);
            GroupDefinition plain = draft.checked();
            GroupDefinition group =
                    ProtectionRules.checked(plain, plain.on(plain.terms().withTiebreaker(tiebreaker.read(session()))));
            Map<GroupSetting, String> values = settings.values(session().now());
            GroupDefinition complete = GroupSetting.apply(
                    GroupSetting.forNewGroup(group), values, session().now().atZone(ZoneOffset.UTC));
            boolean automatic = complete.autoFailover().isPresent();
            session().console.err(Render.summary(complete, width()));
            draft.notes().forEach(note -> session().console.err(note + "\n"));
            if (!confirmed("Create group " + group.name() + "?")) {
                return Session.unchanged();
            }
            Answer created = follow(
                    "group creation",
                    group.name(),
                    news -> tiebreaker.submit(
                            session(), group, () -> operations().groups().createGroup(group, operator(), news)));
            return automatic && created.exit() == ExitCode.DONE
                    ? withAutoFailover(this, group.name(), "created", created)
                    : created;
        }
    }

    /** Makes the same change, with the same checks, as {@code sfo group set --auto-failover on}. */
    private static Answer withAutoFailover(Subcommand command, String group, String verb, Answer before) {
        Answer set = command.await(command.operations()
                .groups()
                .changeSettings(group, Map.of(GroupSetting.AUTO_FAILOVER, "on"), command.operator()));
        return set.exit() == ExitCode.DONE
                ? new Answer(ExitCode.DONE, before.text() + "\n" + set.text(), before.reasons(), before.body())
                        .besides(set.reasons())
                : new Answer(
                        ExitCode.NEEDS_ATTENTION,
                        "group " + group + " was " + verb + ", but automatic failover is off: " + set.text()
                                + "\nAfter correcting this, run: sfo group set " + group + " --auto-failover on",
                        set.reasons(),
                        before.body());
    }

    @Command(
            name = "show",
            description = "Show a group's state, members, interfaces, volumes, shares, backups and problems.",
            footer = {"", "Example: sfo group show g1 -v"})
    static final class Show extends Look.AtOptionalGroup {

        @Override
        protected Answer run() {
            return Answer.done("", view(known(group(group)).name()).orElseThrow());
        }
    }

    @Command(
            name = "set",
            description = {
                "Change a group's address, gateway, routes, NICs, MAC address, lease, witnesses, tie-breaker, standby, automatic failover, drills or kernel servers, or"
                        + " remove a volume pattern.",
                "A change of address, gateway, routes or the active appliance's NIC closes the failover interface"
                        + " briefly, and is rolled back if it fails. Clients of a removed address must reconnect.",
                "On a running group, clients can reach a new MAC address as soon as it is announced. After a"
                        + " lease or witness change, both the old and the new quorum settings apply until a majority of the"
                        + " voters has the new ones."
            },
            footer = {
                "",
                "Examples:",
                "  sfo group set g1 --address 10.88.0.100/24 --gateway 10.88.0.254 --dry-run",
                "  sfo group set g1 --nic a=bond0 --nic b=bond0",
                "  sfo group set g1 --nic b=eth0,ipvlan",
                "  sfo group set g1 --slot fo1 --no-gateway",
                "  sfo group set g1 --lease 10 --witness w",
                "  sfo group set g1 --lease off --no-witness w",
                "  sfo group set g1 --tiebreaker smb://nas/sfo --lease 3 --auto-failover on",
                "  sfo group set g1 --replica c",
                "  sfo group set g1 --auto-failover on",
                "  sfo group set g1 --drill @weekly",
                "  sfo group set g1 -m 02:77:00:00:01:00",
                "  sfo group set g1 -m auto",
                "  sfo group set g1 -m none --slot fo1",
                "  sfo group set g1 --kernel nfs",
                "  sfo group set g1 --no-pattern 'drbd:web-*'"
            })
    static final class SetVerb extends OnOptionalGroup {
        private static final String SETTINGS =
                Stream.of(GroupSetting.values()).map(GroupSetting::option).collect(Collectors.joining(", "));

        @Option(
                names = {"-m", "--mac"},
                paramLabel = "MAC|auto|none",
                arity = "0..1",
                fallbackValue = "",
                description =
                        "Set the failover MAC address. With auto, it is derived from the group's name and members. With"
                                + " none, each member uses its own.")
        @Nullable
        String mac;

        @Option(
                names = "--slot",
                paramLabel = "fo0|fo1",
                description = "The failover interface to change. Default: fo0.")
        String slot = "fo0";

        @picocli.CommandLine.Mixin
        InterfaceForm network = new InterfaceForm();

        @picocli.CommandLine.Mixin
        ReplicaForm replica = new ReplicaForm();

        @picocli.CommandLine.Mixin
        TiebreakerForm tiebreaker = new TiebreakerForm();

        @picocli.CommandLine.Mixin
        SettingsForm settings = new SettingsForm(GroupSetting.values());

        @Option(
                names = "--lease",
                paramLabel = "SECONDS|off",
                description = "Set the isolation lease to 2 to 120 seconds, or disable it with off.")
        @Nullable
        String lease;

        @Option(
                names = "--witness",
                paramLabel = "APPLIANCE",
                description = "Add a witness, which votes but never serves the group. Can be repeated.")
        List<String> more = new ArrayList<>();

        @Option(names = "--no-witness", paramLabel = "APPLIANCE", description = "Remove a witness. Can be repeated.")
        List<String> fewer = new ArrayList<>();

        @Option(
                names = "--override",
                paramLabel = "REASON",
                description =
                        "Change the lease or the witnesses without a majority of the voters. " + Overrides.CONDITIONS)
        @Nullable
        String override;

        @Option(
                names = "--kernel",
                paramLabel = "nfs|iscsi",
                description =
                        "Use the kernel server (nfsd or LIO) instead of NFS-Ganesha or tgt. The group must not have any"
                                + " share or target of that protocol yet.")
        @Nullable
        String kernel;

        @Option(
                names = "--no-kernel",
                paramLabel = "nfs|iscsi",
                description =
                        "Use NFS-Ganesha or tgt instead of the kernel server. The group must not have any share or target"
                                + " of that protocol.")
        @Nullable
        String noKernel;

        @Option(
                names = "--no-pattern",
                paramLabel = "PATTERN",
                description =
                        "Remove a volume pattern stored by the volume create command. Volumes that it added stay in the group.")
        @Nullable
        String pattern;

        @Override
        protected Answer run() {
            GroupDefinition group = known(group(this.group));
            boolean quorum = lease != null || !more.isEmpty() || !fewer.isEmpty() || tiebreaker.isGiven();
            if (override != null && !quorum) {
                throw new Session.Usage("--override requires --lease, --tiebreaker, --witness or --no-witness");
            }
            Map<GroupSetting, String> values = settings.values(session().now());
            boolean automatic = quorum && values.remove(GroupSetting.AUTO_FAILOVER, "on");
            boolean combinable = values.keySet().stream().noneMatch(GroupSetting::hasPreconditions);
            long alone = (replica.isGiven() ? 1 : 0)
                    + (combinable ? Math.min(1, values.size()) : values.size())
                    + Stream.of(pattern, kernel, noKernel)
                            .filter(Objects::nonNull)
                            .count();
            if (network.isGiven()) {
                if (alone > 0 || mac != null || quorum) {
                    throw new Session.Usage(
                            "--address, --gateway, --route and --nic cannot be combined with other changes; make one change at a time");
                }
                return changeInterface(group);
            }
            if (network.dryRun && !values.keySet().equals(java.util.Set.of(GroupSetting.SERVER_NAME))) {
                throw new Session.Usage("--dry-run requires --address, --gateway, --route, --nic or --server-name");
            }
            if (alone > 0 && (alone > 1 || mac != null || quorum)) {
                throw new Session.Usage(
                        "--replica, " + SETTINGS
                                + ", --no-pattern, --kernel and --no-kernel cannot be combined with other changes; make one change at a time");
            }
            if (network.dryRun) {
                return DryRun.of(
                        this,
                        group.name(),
                        now -> GroupSetting.apply(now, values, session().now().atZone(ZoneOffset.UTC)),
                        "Set the server name to " + values.get(GroupSetting.SERVER_NAME) + ". Clients stay connected.");
            }
            if (replica.isGiven()) {
                return replica.submit(this, group);
            }
            if (!values.isEmpty()) {
                return await(operations().groups().changeSettings(group.name(), values, operator()));
            }
            String server = kernel == null ? noKernel : kernel;
            if (server != null) {
                KernelServer asked = KernelServer.parse(server);
                DefinitionRules.byKernel(group, asked, kernel != null);
                return await(operations().groups().byKernel(group.name(), asked, kernel != null, operator()));
            }
            if (pattern != null) {
                DefinitionRules.withoutPattern(group, pattern);
                return await(operations().groups().forgetPattern(group.name(), pattern, operator()));
            }
            if (!quorum) {
                return changeMac(group);
            }
            if (mac != null) {
                throw new Session.Usage(
                        "-m cannot be combined with --lease, --tiebreaker, --witness or --no-witness; make one change at a time");
            }
            return changeTerms(group, automatic);
        }

        private Answer changeInterface(GroupDefinition group) {
            Requests.InterfaceChange change = network.request(group.name(), slot);
            GroupDefinition changed = InterfaceRules.changed(group, change);
            List<Views.GroupView> all = groups();
            InterfaceForm.validate(
                    changed, all.stream().map(Views.GroupView::definition).toList());
            String subject = "interface " + slot + " of group " + group.name();
            if (changed.interfaces().equals(group.interfaces())) {
                return Answer.done(subject + " already has these settings");
            }
            String active = all.stream()
                    .filter(view -> view.definition().name().equals(group.name()))
                    .map(view -> view.claim().appliance())
                    .findFirst()
                    .orElse("");
            session().console.err(InterfaceForm.summary(group, InterfaceRules.slot(changed, slot), active));
            if (!change.dryRun() && !confirmed("Change " + subject + "?")) {
                return Session.unchanged();
            }
            return follow(
                    "change", group.name(), news -> operations().groups().changeInterface(change, operator(), news));
        }

        private Answer changeTerms(GroupDefinition group, boolean automatic) {
            List<String> known = operations().appliance().appliancesAndWitnesses();
            Requests.TermsChange change = new Requests.TermsChange(
                    group.name(),
                    lease == null ? Optional.empty() : Optional.of(GroupWizard.leaseOrOff(lease)),
                    GroupDraft.witnesses(more, known),
                    List.copyOf(fewer),
                    Overrides.reason(override),
                    tiebreaker.isGiven() ? Optional.of(tiebreaker.read(session())) : Optional.empty());
            GroupDefinition changed = DefinitionRules.withTerms(group, change);
            if (automatic) {
                ProtectionRules.withAutoFailover(
                        changed, Optional.of(AutoFailover.on(session().now())));
            }
            change.override().ifPresent(any -> Overrides.showConditions(this));
            String question = "Change group " + group.name() + " to "
                    + changed.lease()
                            .map(l -> "a lease of " + l.seconds() + " s")
                            .orElse("no lease")
                    + ", "
                    + (changed.witnesses().isEmpty()
                            ? changed.tiebreaker()
                                    .map(Tiebreaker::url)
                                    .map("the tie-breaker "::concat)
                                    .orElse("no witnesses")
                            : "witnesses " + String.join(", ", changed.witnesses()))
                    + "?";
            if (!confirmed(question)) {
                return Session.unchanged();
            }
            Answer answer = follow(
                    "change",
                    group.name(),
                    news -> tiebreaker.submit(
                            session(), changed, () -> operations().groups().changeTerms(change, operator(), news)));
            return automatic && answer.exit() == ExitCode.DONE
                    ? withAutoFailover(this, group.name(), "changed", answer)
                    : answer;
        }

        private Answer changeMac(GroupDefinition group) {
            FailoverInterface chosen = InterfaceRules.slot(group, slot);
            if (mac == null && !session().console.canAsk()) {
                throw new Session.Usage(
                        "nothing to change: expected -m MAC, --address, --gateway, --route, --nic, --lease, --tiebreaker, --witness,"
                                + " --no-witness, --replica, " + SETTINGS + ", --kernel, --no-kernel or --no-pattern");
            }
            String given = mac == null || mac.isEmpty() ? askedMac(chosen) : mac;
            MacChoice choice = GroupDraft.mac(given, group.name(), chosen.slot(), group.members());
            String question = "Change the MAC address of " + group.name() + " " + slot + " to "
                    + choice.mac().map(Mac::value).orElse("each member's own") + "?";
            return ifConfirmed(
                    question,
                    () -> await(operations().groups().setMac(group.name(), chosen.slot(), choice, operator())));
        }

        private String askedMac(FailoverInterface chosen) {
            if (!session().console.canAsk()) {
                throw new Session.Usage("-m requires a value: expected a MAC address, auto or none");
            }
            return session()
                    .ask(
                            "failover MAC of " + chosen.slot() + " (auto, none, or six octets)",
                            chosen.mac().mac().map(Mac::value).orElse("none"),
                            value -> value);
        }
    }

    @Command(
            name = "destroy",
            description = {
                "Stop a group and remove its definition from every member.",
                "A group that still has volumes is refused. Remove them first with sfo volume destroy."
            },
            footer = {"", "Example: sfo group destroy g1"})
    static final class Destroy extends OnOptionalGroup {

        @Override
        protected Answer run() {
            GroupDefinition group = known(group(this.group));
            String question = "Destroy group " + group.name() + " (shares: "
                    + group.shares().size() + ", iSCSI targets: "
                    + group.targets().size()
                    + ", jobs: " + group.services().size()
                    + ")? Its failover addresses will stop answering.";
            return ifConfirmed(
                    question,
                    () -> follow(
                            "group removal",
                            group.name(),
                            news -> operations().groups().destroyGroup(group.name(), operator(), news)));
        }
    }
}
