package sfo.agent.cli.iscsi;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.TargetOperations;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.TargetRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.NewLun;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Names;

@Command(
        name = "target",
        description = "Manage a group's iSCSI targets.",
        subcommands = {
            TargetCommands.Create.class,
            ImportTargets.class,
            TargetCommands.ListVerb.class,
            ShowTarget.class,
            TargetCommands.SetVerb.class,
            GrowLun.class,
            ResolveLun.class,
            TargetCommands.Destroy.class
        })
public final class TargetCommands extends CommandGroup {
    abstract static class OnTarget extends OnGroup {
        @Parameters(index = "1", paramLabel = "NAME", description = "The name of the target, unique within the group.")
        String name = "";

        final GroupDefinition definition() {
            Names.name("group", group);
            Names.name("target", name);
            return known(group);
        }

        static void who(List<String> initiators, List<String> clients) {
            if (!initiators.isEmpty() && !clients.isEmpty()) {
                throw Invalid.option("--initiator", "--initiator and --client cannot be combined");
            }
            initiators.forEach(IscsiTarget::initiator);
            clients.forEach(Cidr::client);
        }

        /** @return empty if neither a user nor a secret is given */
        final Optional<Requests.Chap> chap(@Nullable String user, @Nullable String secret) {
            if (user == null && secret == null) {
                return Optional.empty();
            }
            if (user == null || secret == null) {
                throw new Session.Usage("--chap-user and --chap-secret must be given together");
            }
            if (!secret.startsWith("/")) {
                throw new Invalid("--chap-secret", secret, "the absolute path of a file that contains the secret");
            }
            return Optional.of(new Requests.Chap(
                    IscsiTarget.user(user), session().console.file(secret).toString()));
        }

        /** A dry run that also refuses LUNs for which their volume has no room. */
        final Answer preview(UnaryOperator<GroupDefinition> change, List<Lun> luns, String plan) {
            Answer checked = DryRun.of(this, group, change, plan);
            Answer room = checked.exit() == ExitCode.DONE
                    ? await(operations().targets().checkRoom(group, luns))
                    : checked;
            return room.exit() == ExitCode.DONE ? checked : room;
        }

        static String describe(String verb, IscsiTarget target) {
            List<String> admitted = target.initiators().isEmpty() ? target.clients() : target.initiators();
            return verb + " target " + target.iqn() + " for "
                    + (admitted.isEmpty() ? "all initiators" : String.join(", ", admitted)) + "."
                    + target.luns().stream()
                            .map(lun -> "\nLUN " + lun.number() + ": " + GrowthRules.shown(lun.bytes())
                                    + ", in the file " + lun.path() + " of volume " + lun.volume())
                            .collect(Collectors.joining());
        }

        /** @param sizes the size argument of each new LUN on the volume */
        final List<NewLun> luns(String volume, List<String> sizes) {
            return sizes.stream()
                    .map(size -> new NewLun(volume, Sizes.lun(size)))
                    .toList();
        }
    }

    @Command(
            name = "create",
            description = {
                "Create an iSCSI target with one or more LUNs.",
                "The target is available immediately. It needs --client, --initiator, --chap-user or --everyone.",
                "Each new LUN is a fully allocated file, luns/NAME-NUMBER, on the volume. If the file exists, it is"
                        + " served with its current contents. On a synchronous mirror, a write is acknowledged when it is on"
                        + " disk on both replicas."
            },
            footer = {
                "",
                "Examples:",
                "  sfo target create g1 vm --volume tank --size 100G --client 10.77.0.21",
                "  sfo target create g1 db --volume tank --size 10G --size 200G --initiator iqn.1993-08.org.debian:01:ab12",
                "  sfo target create g1 db --volume tank --size 10G --chap-user db-1 --chap-secret /root/db-1",
                "  sfo target create g1 esx --volume tank --size 1T --client 10.77.0.0/24 --iqn iqn.2024-07.internal.example:esx"
            })
    static final class Create extends OnTarget {
        @Mixin
        DryRun dryRun = new DryRun();

        @Option(
                names = "--volume",
                paramLabel = "VOLUME",
                description = "The volume that stores the LUNs. Optional if the group has only one volume.")
        @Nullable
        String volume;

        @Option(
                names = "--size",
                paramLabel = "SIZE",
                description =
                        "The size of a LUN, at least 16M, such as 500G or 1.5T. Units are powers of 1024. A fractional"
                                + " size is rounded down to a whole MiB, and a number of bytes to a multiple of 512. Give this"
                                + " option once per LUN.")
        List<String> sizes = new ArrayList<>();

        @Option(
                names = "--iqn",
                paramLabel = "IQN",
                description = "The target's IQN. Default: iqn.2024-07.internal.simple-failover:GROUP:NAME.")
        @Nullable
        String iqn;

        @Option(
                names = "--initiator",
                paramLabel = "IQN",
                description = "Allow only this initiator to log in. Can be repeated, but not combined with --client.")
        List<String> initiators = new ArrayList<>();

        @Option(
                names = "--client",
                paramLabel = "ADDRESS|NET/PREFIX",
                description =
                        "Allow logins only from this address or network. PREFIX is a prefix length or a dotted netmask."
                                + " Can be repeated.")
        List<String> clients = new ArrayList<>();

        @Option(names = "--everyone", description = "Allow logins from every host that can reach the address.")
        boolean everyone;

        @Option(
                names = "--chap-user",
                paramLabel = "NAME",
                description = "Require CHAP authentication with this user name.")
        @Nullable
        String chapUser;

        @Option(
                names = "--chap-secret",
                paramLabel = "FILE",
                description =
                        "The absolute path of a file with mode 0600 that contains the CHAP secret: one line of at least"
                                + " 12 characters. The secret is stored only on the volume.")
        @Nullable
        String chapSecret;

        @Override
        protected Answer run() {
            GroupDefinition definition = definition();
            who(initiators, clients);
            if (everyone && !(initiators.isEmpty() && clients.isEmpty())) {
                throw new Session.Usage("--everyone cannot be combined with --initiator or --client");
            }
            Optional<Requests.Chap> chap = chap(chapUser, chapSecret);
            Optional<String> chosen = Optional.ofNullable(iqn).map(IscsiTarget::iqn);
            String on = volume(volume, definition);
            List<NewLun> luns = luns(on, sizes.isEmpty() ? List.of(askedSize()) : sizes);
            Requests.NewTarget target = new Requests.NewTarget(
                    group, name, chosen, luns, List.copyOf(initiators), normalizedClients(clients), chap, everyone);
            return dryRun.on
                    ? preview(definition, target)
                    : await(operations().targets().createTarget(target, operator()));
        }

        private Answer preview(GroupDefinition definition, Requests.NewTarget asked) {
            IscsiTarget target = TargetRules.made(definition, asked, TargetOperations::newSerial, definitions());
            return preview(now -> TargetRules.with(now, target), target.luns(), describe("Create", target));
        }

        private String askedSize() {
            if (!session().console.canAsk()) {
                throw new Session.Usage("--size is missing: expected a size such as 100G");
            }
            return session().ask("LUN size (such as 100G)", "", text -> {
                Sizes.lun(text);
                return text;
            });
        }
    }

    @Command(
            name = "list",
            description = "List iSCSI targets and their LUNs.",
            footer = {"", "Example: sfo target list g1"})
    static final class ListVerb extends Look.AtGroups {

        @Override
        protected Answer run() {
            return Answer.done("", byGroup(GroupDefinition::targets));
        }

        @Override
        protected String render(Object body) {
            Table table = table();
            ((Map<?, ?>) body)
                    .forEach((name, list) ->
                            ((List<?>) list).forEach(t -> rows(table, String.valueOf(name), (IscsiTarget) t)));
            return table.text(width());
        }

        static Table table() {
            return new Table("").row("GROUP", "TARGET", "LUN", "SIZE", "FILE", "SERIAL", "IQN, ACCESS");
        }

        static void rows(Table table, String group, IscsiTarget target) {
            List<String> who = target.clients().isEmpty() ? target.initiators() : target.clients();
            String known = target.iqn() + ", " + (who.isEmpty() ? "everyone" : String.join(" ", who))
                    + target.chapUser().map(user -> " as CHAP user " + user).orElse("");
            for (Lun lun : target.luns()) {
                table.row(
                        group,
                        target.name(),
                        String.valueOf(lun.number()),
                        ByteSizes.format(lun.bytes()),
                        lun.volume() + "/" + lun.path(),
                        lun.serial(),
                        known);
            }
        }
    }

    @Command(
            name = "set",
            description = {
                "Change an iSCSI target. Settings that you do not specify stay the same.",
                "Changing the access rules can disconnect initiators. Those that keep their access log in again automatically."
            },
            footer = {
                "",
                "Examples:",
                "  sfo target set g1 db --initiator iqn.1993-08.org.debian:01:cd34",
                "  sfo target set g1 vm --every-initiator --client 10.77.0.0/24",
                "  sfo target set g1 vm --every-initiator --everyone",
                "  sfo target set g1 vm --chap-user vm-2 --chap-secret /root/vm-2",
                "  sfo target set g1 vm --add 50G --volume tank",
                "  sfo target set g1 vm --remove 2"
            })
    static final class SetVerb extends OnTarget {
        @Mixin
        DryRun dryRun = new DryRun();

        @Option(
                names = "--initiator",
                paramLabel = "IQN",
                description = "Replace the list of allowed initiators. Can be repeated.")
        @Nullable
        List<String> initiators;

        @Option(names = "--every-initiator", description = "Allow all initiators to log in.")
        boolean everyInitiator;

        @Option(
                names = "--client",
                paramLabel = "ADDRESS|NET/PREFIX",
                description =
                        "Replace the list of allowed addresses and networks. PREFIX is a prefix length or a dotted"
                                + " netmask. Can be repeated.")
        @Nullable
        List<String> clients;

        @Option(names = "--everyone", description = "Allow logins from all addresses.")
        boolean everyone;

        @Option(
                names = "--add",
                paramLabel = "SIZE",
                description = "Add a LUN of this size, such as 500G or 1.5T. Can be repeated.")
        List<String> added = new ArrayList<>();

        @Option(names = "--volume", paramLabel = "VOLUME", description = "The volume that stores the added LUNs.")
        @Nullable
        String volume;

        @Option(
                names = "--remove",
                paramLabel = "LUN",
                description =
                        "Remove the LUN with this number. Initiators lose access to it, but its file is kept. Can be repeated.")
        List<Integer> removed = new ArrayList<>();

        @Option(
                names = "--chap-user",
                paramLabel = "NAME",
                description =
                        "Require CHAP authentication with this user name. To change the secret, use a new user name.")
        @Nullable
        String chapUser;

        @Option(
                names = "--chap-secret",
                paramLabel = "FILE",
                description =
                        "The absolute path of a file with mode 0600 that contains the CHAP secret: one line of at least"
                                + " 12 characters.")
        @Nullable
        String chapSecret;

        @Option(names = "--no-chap", description = "Disable CHAP authentication.")
        boolean noChap;

        @Override
        protected Answer run() {
            Optional<Requests.Chap> given = chap(chapUser, chapSecret);
            if (noChap && given.isPresent()) {
                throw new Session.Usage("--no-chap and --chap-user cannot be combined");
            }
            Optional<Optional<Requests.Chap>> chap =
                    noChap || given.isPresent() ? Optional.of(given) : Optional.empty();
            if ((everyInitiator && initiators != null) || (everyone && clients != null)) {
                throw new Session.Usage(
                        "--initiator cannot be combined with --every-initiator, nor --client with --everyone");
            }
            Optional<List<String>> who = everyInitiator ? Optional.of(List.of()) : Optional.ofNullable(initiators);
            Optional<List<String>> from = everyone
                    ? Optional.of(List.of())
                    : Optional.ofNullable(clients).map(Subcommand::normalizedClients);
            who(who.orElse(List.of()), from.orElse(List.of()));
            if (who.isEmpty() && from.isEmpty() && added.isEmpty() && removed.isEmpty() && chap.isEmpty()) {
                throw new Session.Usage("nothing to change: expected --initiator, --every-initiator, --client,"
                        + " --everyone, --chap-user, --no-chap, --add or --remove");
            }
            GroupDefinition definition = definition();
            TargetRules.need(definition, name);
            List<NewLun> more = added.isEmpty() ? List.of() : luns(volume(volume, definition), added);
            Requests.TargetChange change =
                    new Requests.TargetChange(group, name, who, from, more, List.copyOf(removed), chap);
            if (dryRun.on) {
                IscsiTarget target = TargetRules.changed(definition, change, TargetOperations::newSerial);
                return preview(
                        now -> TargetRules.with(now, TargetRules.need(now, name), target),
                        target.luns(),
                        describe("Change", target)
                                + "\nInitiators may be disconnected. Those that keep their access log in again.");
            }
            String numbers = removed.stream().map(String::valueOf).collect(Collectors.joining(", "));
            String question = "Remove LUN " + numbers + " from target " + name + "? Initiators will lose access to it.";
            if (!removed.isEmpty() && !confirmed(question)) {
                return Session.unchanged();
            }
            return await(operations().targets().changeTarget(change, operator()));
        }
    }

    @Command(
            name = "destroy",
            description = "Remove an iSCSI target. Initiators lose access, but the LUN files are kept.",
            footer = {"", "Example: sfo target destroy g1 vm"})
    static final class Destroy extends OnTarget {
        @Mixin
        DryRun dryRun = new DryRun();

        @Override
        protected Answer run() {
            TargetRules.need(definition(), name);
            if (dryRun.on) {
                return DryRun.of(
                        this,
                        group,
                        now -> TargetRules.without(now, name),
                        "Remove target " + name + ". Its initiators lose access at once. The LUN files are kept.");
            }
            return ifConfirmed(
                    "Remove target " + name + " from group " + group + "?",
                    () -> await(operations().targets().destroyTarget(group, name, operator())));
        }
    }
}
