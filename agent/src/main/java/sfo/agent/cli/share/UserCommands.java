package sfo.agent.cli.share;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.UserOperations.Password;
import sfo.agent.operations.UserOperations.UserView;
import sfo.agent.rules.definition.UserRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

@Command(
        name = "user",
        description = "Manage the users of a group's shares. They have the same IDs on every member.",
        subcommands = {
            UserCommands.Add.class,
            UserImport.class,
            UserCommands.Passwd.class,
            UserCommands.SetVerb.class,
            UserCommands.ListVerb.class,
            UserCommands.Remove.class
        })
public final class UserCommands extends CommandGroup {
    private static final Pattern GROUP = Pattern.compile("([^:]*)(?::(\\d{1,10}))?");

    abstract static class OnUser extends OnGroup {
        @Parameters(index = "1", paramLabel = "NAME", description = "The user's name.")
        String name = "";

        @Mixin
        DryRun dryRun = new DryRun();

        /** Validates the arguments before a prompt. */
        final void validate() {
            GroupUser.name("user", name);
            known(group);
        }

        /** The dry run of a change to an existing user, who may have been added with smbpasswd. */
        final Answer preview(String plan) {
            Answer listed = await(operations().users().users(group));
            if (!(listed.body().orElse("") instanceof List<?> users)) {
                return listed;
            }
            if (users.stream().noneMatch(user -> ((UserView) user).name().equals(name))) {
                UserRules.need(known(group), name);
            }
            return DryRun.of(this, group, plan);
        }

        final Answer preview(CompletionStage<Answer> check, String plan) {
            Answer checked = await(check);
            return checked.exit() == ExitCode.DONE ? DryRun.of(this, group, plan + checked.text()) : checked;
        }
    }

    static Map<String, Optional<Long>> unixGroups(List<String> values) {
        Map<String, Optional<Long>> groups = new TreeMap<>();
        for (String value : values) {
            Matcher parts = GROUP.matcher(value);
            if (!parts.matches()) {
                throw new Invalid("Unix group", value, "NAME or NAME:ID, such as staff or staff:2000");
            }
            groups.put(
                    GroupUser.name("Unix group", parts.group(1)),
                    Optional.ofNullable(parts.group(2)).map(Long::valueOf));
        }
        return groups;
    }

    @Command(
            name = "add",
            description = {
                "Add a user.",
                "Every member gets a Unix account without a shell. An account that already exists on this appliance keeps its"
                        + " IDs and groups. The name of a removed user is refused, unless --uid gives that user's ID."
            },
            footer = {
                "",
                "Examples:",
                "  sfo user add g1 alice --group staff",
                "  sfo user add g1 bob --uid 1001 --password /root/bob"
            })
    static final class Add extends OnUser {

        @Option(
                names = "--uid",
                paramLabel = "ID",
                description = "The user's ID. Default: the next unused ID from 70000.")
        @Nullable
        Long uid;

        @Option(
                names = "--group",
                paramLabel = "NAME[:ID]",
                split = ",",
                description = "Add the user to this Unix group, which is created if necessary. Can be repeated.")
        List<String> groups = new ArrayList<>();

        @Mixin
        PasswordSource password = new PasswordSource();

        @Option(names = "--no-password", description = "Do not set an SMB password. An existing one is kept.")
        boolean noPassword;

        @Option(
                names = "--passdb",
                paramLabel = "FILE",
                description = "Copy the user's password from the passdb.tdb of another Samba server.")
        @Nullable
        String passdb;

        @Option(
                names = "--server-sid",
                paramLabel = "SID",
                description =
                        "With --passdb: the other server's SID, as shown there by: net getlocalsid. The user keeps its"
                                + " SID, so that Windows ACLs stay valid. If the group has another SID, its SMB server restarts. That is refused if an ACL on its volumes already uses that SID.")
        @Nullable
        String serverSid;

        private Password secret() {
            if (serverSid != null && (passdb == null || !serverSid.matches("S-1-5-21(-\\d{1,10}){3}"))) {
                throw new Invalid("--server-sid", serverSid, "a SID such as S-1-5-21-11-22-33, together with --passdb");
            }
            if (passdb != null) {
                return new Password.Copied(session().console.file(passdb), Optional.ofNullable(serverSid));
            }
            return noPassword ? new Password.None() : new Password.Typed(password.read(session(), name));
        }

        @Override
        protected Answer run() {
            validate();
            if (Stream.of(noPassword, password.file != null, passdb != null)
                            .filter(given -> given)
                            .count()
                    > 1) {
                throw new Session.Usage("expected only one of --password, --passdb and --no-password");
            }
            Requests.NewUser user = new Requests.NewUser(group, name, Optional.ofNullable(uid), unixGroups(groups));
            if (dryRun.on) {
                UserRules.needUnused(known(group), name);
                password.checkIfGiven(session(), name);
                return preview(
                        operations().users().checkUser(user),
                        "Add user " + name + " to group " + group
                                + (groups.isEmpty() ? "" : " and to the Unix groups " + String.join(", ", groups))
                                + ". Every member gets a Unix account without a shell, unless it has one of that name.");
            }
            return await(operations().users().addUser(user, secret(), operator()));
        }
    }

    @Command(
            name = "passwd",
            description = "Set a user's SMB password, and end its SMB sessions.",
            footer = {"", "Example: sfo user passwd g1 alice"})
    static final class Passwd extends OnUser {

        @Mixin
        PasswordSource password = new PasswordSource();

        @Override
        protected Answer run() {
            validate();
            if (dryRun.on) {
                password.checkIfGiven(session(), name);
                return preview("Set the SMB password of user " + name + ", and end its SMB sessions.");
            }
            return await(operations().users().setPassword(group, name, password.read(session(), name), operator()));
        }
    }

    @Command(
            name = "set",
            description =
                    "Change a user's Unix groups on every member, or disable or enable the user. After a change of groups, its SMB clients reconnect.",
            footer = {
                "",
                "Examples:",
                "  sfo user set g1 alice --group finance --remove-group staff",
                "  sfo user set g1 alice --disable"
            })
    static final class SetVerb extends OnUser {

        @Option(
                names = "--group",
                paramLabel = "NAME[:ID]",
                split = ",",
                description = "Add the user to this Unix group, which is created if necessary. Can be repeated.")
        List<String> joined = new ArrayList<>();

        @Option(
                names = "--remove-group",
                paramLabel = "NAME",
                split = ",",
                description = "Remove the user from this Unix group. Can be repeated.")
        List<String> left = new ArrayList<>();

        @Option(
                names = "--disable",
                description =
                        "Refuse the user's SMB logons, and end its sessions. Its files, groups and password are kept.")
        boolean disable;

        @Option(names = "--enable", description = "Let a disabled user log on again.")
        boolean enable;

        @Override
        protected Answer run() {
            validate();
            boolean groups = !joined.isEmpty() || !left.isEmpty();
            if (Stream.of(groups, disable, enable).filter(given -> given).count() != 1) {
                throw new Session.Usage("expected one change: --group and --remove-group, or --disable, or --enable");
            }
            if (groups) {
                return changeGroups();
            }
            return dryRun.on
                    ? DryRun.of(
                            this,
                            group,
                            d -> UserRules.withDisabled(d, name, disable),
                            disable
                                    ? "Disable user " + name + " and end its SMB sessions. Its files are kept."
                                    : "Enable user " + name + ".")
                    : await(operations().users().setDisabled(group, name, disable, operator()));
        }

        private Answer changeGroups() {
            if (dryRun.on) {
                return preview(
                        operations().users().checkGroups(group, name, unixGroups(joined), left),
                        (joined.isEmpty()
                                        ? ""
                                        : "Add user " + name + " to the Unix groups " + String.join(", ", joined)
                                                + ". ")
                                + (left.isEmpty()
                                        ? ""
                                        : "Remove user " + name + " from the Unix groups " + String.join(", ", left)
                                                + ". ")
                                + "Its SMB clients reconnect.");
            }
            return await(operations().users().changeGroups(group, name, unixGroups(joined), left, operator()));
        }
    }

    @Command(
            name = "list",
            description = "List a group's users. Only the active appliance can show who has an SMB password.",
            footer = {"", "Example: sfo user list g1"})
    static final class ListVerb extends Look.AtGroup {

        @Override
        protected Answer run() {
            return await(operations().users().users(Names.name("group", group)));
        }

        @Override
        protected String render(Object body) {
            Table table = new Table("").row("USER", "UID", "GROUPS", "SMB PASSWORD");
            for (UserView user : Render.all(UserView.class, body)) {
                table.row(
                        user.name(),
                        user.account()
                                .map(account -> Long.toString(account.uid()))
                                .orElse("-"),
                        user.account().map(ListVerb::groups).orElse("(added with smbpasswd)"),
                        user.password().map(set -> set ? "set" : "none").orElse("unknown")
                                + (user.disabled() ? " (disabled)" : ""));
            }
            return table.text(width());
        }

        private static String groups(GroupUser user) {
            return Stream.concat(Stream.of(user.primaryGroup()), user.supplementaryGroups().stream())
                    .map(name -> name + ":" + user.groups().get(name))
                    .collect(Collectors.joining(" "));
        }
    }

    @Command(
            name = "remove",
            description =
                    "Remove a user, end its SMB sessions and take it out of the Unix groups that it was given. Its files and its Unix accounts are kept.",
            footer = {"", "Example: sfo user remove g1 alice"})
    static final class Remove extends OnUser {

        @Override
        protected Answer run() {
            validate();
            if (dryRun.on) {
                return preview("Remove user " + name + " and end its SMB sessions. Its files are kept.");
            }
            return ifConfirmed(
                    "Remove user " + name + " from group " + group + "?",
                    () -> await(operations().users().removeUser(group, name, operator())));
        }
    }
}
