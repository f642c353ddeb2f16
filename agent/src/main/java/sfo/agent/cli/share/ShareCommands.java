package sfo.agent.cli.share;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.AcceptExposure;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.ShareAccess;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.access.ShareDefaults;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.control.Requests;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

@Command(
        name = "share",
        description = "Manage a group's SMB shares and NFS exports.",
        subcommands = {
            ShareCommands.Create.class,
            ShareImport.class,
            ShareCommands.ListVerb.class,
            ShowShare.class,
            ShareUsage.class,
            ShareCommands.SetVerb.class,
            CloseFile.class,
            ReopenShares.class,
            EndGrace.class,
            ShareCommands.Destroy.class
        })
public final class ShareCommands extends CommandGroup {
    private static final String CONTINUOUS =
            "Keep SMB clients' open files and locks through a move or a failover. Opening a file becomes much slower."
                    + " Needs Samba 4.25 on every member. The group's first and last such share restart its SMB server.";

    private static final String AUDIT =
            "Record who deletes, renames or changes the rights of files over SMB. sfo audit shows the record.";
    private static final String RECYCLE =
            "Keep the files that SMB clients delete for this many days, in a private folder for each user below .recycle. 0 keeps no more files.";
    private static final String QUOTA =
            "Limit the directory, or with --homes each home folder, to this size, such as 20G. Needs a btrfs volume. 0 removes the limit.";
    private static final String DURABILITY =
            "Choose which changes survive a power cut: all (strict), or only what the client flushed (client), which is faster."
                    + " A new share follows its group's setting (group).";

    abstract static class OnShare extends OnGroup {
        @Parameters(index = "1", paramLabel = "NAME", description = "The name of the SMB share or NFS export.")
        String name = "";

        @Option(names = "--smb", description = "Select the SMB protocol.")
        boolean smb;

        @Option(names = "--nfs", description = "Select the NFS protocol.")
        boolean nfs;

        @Mixin
        DryRun dryRun = new DryRun();

        /** Returns the protocol from the options or from the only share of that name, and otherwise prompts. */
        final Share.Protocol protocol(List<Share> named) {
            if (smb && nfs) {
                throw new Session.Usage("--smb and --nfs cannot be combined; to use both protocols, create two shares");
            }
            if (smb || nfs) {
                return smb ? Share.Protocol.SMB : Share.Protocol.NFS;
            }
            if (named.size() == 1) {
                return named.get(0).protocol();
            }
            if (!session().console.canAsk()) {
                throw new Session.Usage("the protocol is missing: expected --smb or --nfs");
            }
            return session().ask("protocol (smb or nfs)", "smb", text -> switch (text.toLowerCase(Locale.ROOT)) {
                case "smb" -> Share.Protocol.SMB;
                case "nfs" -> Share.Protocol.NFS;
                default -> throw new Invalid("protocol", text, "smb or nfs");
            });
        }

        /** Reports a malformed client before the agent is contacted. */
        final void checkSyntax(List<String> clients) {
            var _ = smb ? normalizedClients(clients) : NfsArguments.rules(clients);
        }

        /** The share's list of clients. For NFS, the rules are put into {@code options}. */
        static List<String> clients(
                Share.Protocol protocol, List<String> arguments, boolean readOnly, Map<String, String> options) {
            return protocol == Share.Protocol.NFS
                    ? NfsArguments.clients(arguments, readOnly, options)
                    : normalizedClients(arguments);
        }

        /** The SMB share and the NFS export of this name. */
        static List<Share> named(GroupDefinition definition, String name) {
            Names.smbShare(name);
            List<Share> named = definition.shares().stream()
                    .filter(s -> s.name().equals(name))
                    .toList();
            if (named.isEmpty()) {
                throw Invalid.notFound(
                        "share",
                        name,
                        oneOf(
                                definition.shares().stream()
                                        .map(Share::name)
                                        .distinct()
                                        .toList(),
                                "sfo share create"));
            }
            return named;
        }
    }

    @Command(
            name = "create",
            description = "Share a directory of a volume over SMB or NFS. The share is available immediately.",
            footer = {
                "",
                "Examples:",
                "  sfo share create g1 sales --smb --write @sales --read auditor",
                "  sfo share create g1 homes --smb --homes --recycle 30",
                "  sfo share create g1 build --nfs --volume tank --client 10.77.0.0/24 --read-only",
                "  sfo share create g1 vm --nfs --mount-path /srv/vm --client \"10.0.0.5(rw,all_squash)\""
            })
    static final class Create extends OnShare {
        @Option(
                names = "--volume",
                paramLabel = "VOLUME",
                description = "The volume that contains the directory. Optional if the group has only one volume.")
        @Nullable
        String volume;

        @Option(
                names = "--path",
                paramLabel = "PATH",
                description =
                        "The directory to share, relative to the volume's root. Default: a new directory with the share's name.")
        String path = "";

        @Option(names = "--read-only", description = "Make the share read-only.")
        boolean readOnly;

        @Option(
                names = "--create-directories",
                description = "Create the directory that --path names, if it is missing.")
        boolean createDirectories;

        @Option(
                names = "--guest",
                description =
                        "Allow access without a user name and password, by default only from the failover interface's networks.")
        boolean guest;

        @Mixin
        AccessArguments access = new AccessArguments();

        @Mixin
        AcceptExposure exposure = new AcceptExposure();

        @Option(names = "--continuous", negatable = true, description = CONTINUOUS)
        boolean continuous;

        @Option(names = "--durability", paramLabel = "strict|client|group", description = DURABILITY)
        String durability = Durability.INHERITED;

        @Option(
                names = "--homes",
                description =
                        "Give each SMB user a private folder in the directory, at the first connection. A share named homes appears under each user's name.")
        boolean homes;

        @Option(names = "--recycle", paramLabel = "DAYS", description = RECYCLE)
        String recycle = "0";

        @Option(names = "--audit", description = AUDIT)
        boolean audit;

        @Option(names = "--quota", paramLabel = "SIZE", description = QUOTA)
        String quota = "0";

        @Option(
                names = "--client",
                paramLabel = "CLIENT",
                description =
                        "Allow access only from this client: an address or a network (NET/PREFIX or NET/NETMASK). For NFS, also a host name, a wildcard, an"
                                + " @netgroup or *, optionally with its own rights: CLIENT(OPTION,...). Options: rw, ro, none,"
                                + " root_squash, no_root_squash, all_squash, anonuid=ID, anongid=ID, secure, insecure, vers=3,"
                                + " vers=4. Can be repeated. An NFS export needs this or --everyone.")
        List<String> clients = new ArrayList<>();

        @Mixin
        NfsArguments export = new NfsArguments();

        @Option(
                names = "--option",
                paramLabel = "KEY=VALUE",
                description = "Set an additional option of the SMB or NFS server for this share. Can be repeated.")
        Map<String, String> options = new LinkedHashMap<>();

        @Override
        protected Answer run() {
            Names.name("group", group);
            if (nfs) {
                Names.share(name);
            } else {
                Names.smbShare(name);
            }
            checkSyntax(clients);
            GroupDefinition definition = known(group);
            Share.Protocol protocol = protocol(List.of());
            String chosen = volume(volume, definition);
            Map<String, String> derived = export.paths(protocol, name);
            List<String> allowed = clients(protocol, clients, readOnly, derived);
            derived.putAll(access.options(readOnly, !clients.isEmpty()));
            derived.put(OfficeShares.HOMES, homes ? "yes" : "");
            derived.put(OfficeShares.AUDIT, audit ? "yes" : "");
            derived.put(OfficeShares.RECYCLE, OfficeShares.recycleOption(recycle));
            derived.put(Quota.OPTION, Sizes.quota(quota));
            derived.values().removeIf(String::isEmpty);
            options.putAll(derived);
            if (!durability.equals(Durability.INHERITED)) {
                options.put(Durability.OPTION, durability);
            }
            if (continuous) {
                options.put(ContinuousShares.OPTION, "yes");
            }
            Share asked = new Requests.NewShare(name, protocol, chosen, path, readOnly, guest, allowed, options).as(1);
            DefinitionRules.requireUnusedName(definition, asked);
            Requests.NewShares shares = new Requests.NewShares(
                    group,
                    List.of(Requests.NewShare.of(ShareDefaults.forNew(
                            definition, asked, share -> operations().shares().contents(group, share)))),
                    createDirectories || path.isEmpty());
            UnaryOperator<GroupDefinition> change = now -> DefinitionRules.withShares(now, shares.shares());
            return exposure.refusal(definition, change.apply(definition), false)
                    .orElseGet(() -> dryRun.on
                            ? SharePreview.of(this, definition, change)
                            : await(operations().shares().createShares(shares, operator())));
        }
    }

    @Command(
            name = "list",
            description = "List SMB shares and NFS exports.",
            footer = {"", "Example: sfo share list g1"})
    static final class ListVerb extends Look.AtGroups {
        record Listed(
                @JsonUnwrapped Share share,
                @JsonInclude(JsonInclude.Include.NON_EMPTY) List<QuotaUsage> usage) {}

        @Override
        protected Answer run() {
            return Answer.done("", byGroup(definition -> {
                List<QuotaUsage> usage = ShareUsage.ifKnown(this, definition);
                return definition.shares().stream()
                        .map(share -> new Listed(share, ShareUsage.of(share, usage)))
                        .toList();
            }));
        }

        @Override
        protected String render(Object body) {
            Table table = new Table("").row("GROUP", "SHARE", "TYPE", "VOLUME", "PATH", "ACCESS", "CLIENTS");
            ((Map<?, ?>) body)
                    .forEach((name, list) -> Render.all(Listed.class, list)
                            .forEach(listed -> row(
                                    table, String.valueOf(name), listed.share(), ShareUsage.summary(listed.usage()))));
            return table.text(width());
        }
    }

    /** @param first the content of the first column */
    static void row(Table table, String first, Share share) {
        row(table, first, share, "");
    }

    private static void row(Table table, String first, Share share, String usage) {
        table.row(
                first,
                share.name(),
                Render.word(share.protocol()),
                share.volume(),
                (share.shownPath() + "\n" + usage).strip(),
                ShareAccess.rights(share),
                ShareAccess.describe(share));
    }

    @Command(
            name = "set",
            description = "Change a share. Settings that you do not specify stay the same.",
            footer = {
                "",
                "Examples:",
                "  sfo share set g1 sales --write @sales --write ann --read auditor",
                "  sfo share set g1 docs --read-only",
                "  sfo share set g1 docs --read-write --client 10.77.0.0/24 --client 10.78.0.5",
                "  sfo share set g1 docs --nfs --client \"10.0.0.5(rw)\" --client \"*.example.com(ro)\"",
                "  sfo share set g1 docs --everyone"
            })
    static final class SetVerb extends OnShare {
        @Option(names = "--read-only", description = "Make the share read-only.")
        boolean readOnly;

        @Option(names = "--read-write", description = "Make the share writable.")
        boolean readWrite;

        @Option(
                names = "--guest",
                negatable = true,
                description = "Allow or deny access without a user name and password.")
        @Nullable
        Boolean guest;

        @Option(names = "--continuous", negatable = true, description = CONTINUOUS)
        @Nullable
        Boolean continuous;

        @Option(names = "--durability", paramLabel = "strict|client|group", description = DURABILITY)
        @Nullable
        String durability;

        @Option(names = "--recycle", paramLabel = "DAYS", description = RECYCLE)
        @Nullable
        String recycle;

        @Option(names = "--audit", negatable = true, description = AUDIT)
        @Nullable
        Boolean audit;

        @Option(names = "--quota", paramLabel = "SIZE", description = QUOTA)
        @Nullable
        String quota;

        @Option(
                names = "--client",
                paramLabel = "CLIENT",
                description =
                        "Replace the list of allowed clients. CLIENT is an address or a network (NET/PREFIX or NET/NETMASK). For NFS, also a host name, a wildcard, an"
                                + " @netgroup or *, optionally with its own rights: CLIENT(OPTION,...). Options: rw, ro, none,"
                                + " root_squash, no_root_squash, all_squash, anonuid=ID, anongid=ID, secure, insecure, vers=3,"
                                + " vers=4. Can be repeated.")
        @Nullable
        List<String> clients;

        @Mixin
        NfsArguments export = new NfsArguments();

        @Mixin
        AccessArguments access = new AccessArguments();

        @Mixin
        AcceptExposure exposure = new AcceptExposure();

        @Option(
                names = "--option",
                paramLabel = "KEY=VALUE",
                description = "Set an additional option of the SMB or NFS server for this share. Can be repeated.")
        Map<String, String> options = new LinkedHashMap<>();

        @Override
        protected Answer run() {
            if (readOnly && readWrite) {
                throw new Session.Usage("--read-only cannot be combined with --read-write");
            }
            options.putAll(access.options(readOnly, clients != null));
            Optional<List<String>> given = access.everyone ? Optional.of(List.of()) : Optional.ofNullable(clients);
            given.ifPresent(this::checkSyntax);
            if (durability != null) {
                options.put(Durability.OPTION, durability.equals(Durability.INHERITED) ? "" : durability);
            }
            if (audit != null) {
                options.put(OfficeShares.AUDIT, audit ? "yes" : "");
            }
            if (recycle != null) {
                options.put(OfficeShares.RECYCLE, OfficeShares.recycleOption(recycle));
            }
            if (quota != null) {
                options.put(Quota.OPTION, Sizes.quota(quota));
            }
            if (continuous != null) {
                options.put(ContinuousShares.OPTION, continuous ? "yes" : "");
            }
            if (!readOnly && !readWrite && given.isEmpty() && guest == null && options.isEmpty() && export.isEmpty()) {
                throw new Session.Usage(
                        "nothing to change: expected --write, --read, --read-only, --read-write, --guest, --no-guest,"
                                + " --continuous, --no-continuous, --durability, --audit, --no-audit, --recycle, --quota, --client, --everyone, --mount-path or --option");
            }
            List<Share> named = named(known(group), name);
            Share.Protocol protocol = protocol(named);
            Optional<Share> before =
                    named.stream().filter(share -> share.protocol() == protocol).findFirst();
            // Naming other writers makes a share writable.
            String writers = options.getOrDefault(Rights.WRITE, "");
            boolean writable = readWrite
                    || (!List.of("", Rights.ALL).contains(writers)
                            && before.filter(share ->
                                            writers.equals(share.options().get(Rights.WRITE)))
                                    .isEmpty());
            Optional<Boolean> only = readOnly || writable ? Optional.of(readOnly) : Optional.empty();
            boolean staysReadOnly = only.or(() -> before.map(Share::readOnly)).orElse(false);
            Map<String, String> derived = export.paths(protocol, name);
            Optional<List<String>> allowed = given.map(list -> clients(protocol, list, staysReadOnly, derived));
            options.putAll(derived);
            Requests.ShareChange change =
                    new Requests.ShareChange(group, name, protocol, only, Optional.ofNullable(guest), allowed, options);
            GroupDefinition definition = known(group);
            return exposure.refusal(definition, DefinitionRules.withChanged(definition, change), false)
                    .orElseGet(() -> dryRun.on
                            ? SharePreview.of(this, definition, now -> DefinitionRules.withChanged(now, change))
                            : await(operations().shares().changeShare(change, operator())));
        }
    }

    @Command(
            name = "destroy",
            description = "Remove a share. The directory and its contents are kept.",
            footer = {"", "Example: sfo share destroy g1 docs"})
    static final class Destroy extends OnShare {
        @Override
        protected Answer run() {
            Share.Protocol protocol = protocol(named(known(group), name));
            if (dryRun.on) {
                return DryRun.of(
                        this,
                        group,
                        now -> DefinitionRules.withoutShare(now, protocol, name),
                        "Remove " + protocol + " share " + name + ". Its clients lose access. Its files are kept.");
            }
            return ifConfirmed(
                    "Remove " + protocol + " share " + name + " from group " + group + "?",
                    () -> await(operations().shares().destroyShare(group, protocol, name, operator())));
        }
    }
}
