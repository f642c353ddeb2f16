package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.agent.rules.access.ShareDefaults;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.Audience;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Durability;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.NfsExports;
import sfo.protocol.model.Nic;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/** Validates and changes group definitions. An invalid change throws {@link Invalid}. */
public final class DefinitionRules {
    private static final int FIRST_PORT = 10_809;

    private DefinitionRules() {}

    /** The reasons to refuse a new group, such as members that do not respond or that lack a NIC or a tool. */
    public static List<String> flaws(GroupDefinition group, List<Views.SurveyView> surveys) {
        List<String> flaws = new ArrayList<>();
        for (String member : group.members()) {
            checkMember(group, member, surveys, flaws);
        }
        group.witnesses().forEach(witness -> silent(witness, surveys, flaws));
        surveys.forEach(survey -> checkKnowsVoters(group, survey, flaws));
        Prerequisites.tooOld(surveys.stream()
                        .filter(survey -> group.witnesses().contains(survey.appliance()))
                        .toList())
                .forEach(reason -> flaws.add(withRemedy(reason)));

        return flaws;
    }

    private static void checkMember(
            GroupDefinition group, String member, List<Views.SurveyView> surveys, List<String> flaws) {
        Views.SurveyView.of(member, surveys)
                .ifPresentOrElse(s -> flaws.addAll(flaws(group, s)), () -> silent(member, surveys, flaws));
    }

    private static void silent(String appliance, List<Views.SurveyView> surveys, List<String> flaws) {
        if (Views.SurveyView.of(appliance, surveys).isEmpty()) {
            flaws.add(appliance + " is not responding; check that its agent is running");
        }
    }

    /** Checks that the surveyed appliance has every other voter as a peer. */
    private static void checkKnowsVoters(GroupDefinition group, Views.SurveyView survey, List<String> flaws) {
        for (String voter : group.voters()) {
            boolean known = survey.peers().isEmpty()
                    || survey.peers().contains(voter)
                    || survey.appliance().equals(voter);
            if (!known) {
                flaws.add(survey.appliance() + " does not have " + voter + " as a peer; add " + voter
                        + " to sfo.peers in the settings of " + survey.appliance());
            }
        }
    }

    /** The reasons why the surveyed appliance cannot be a member. */
    public static List<String> flaws(GroupDefinition group, Views.SurveyView survey) {
        List<String> flaws = new ArrayList<>();
        if (survey.witness()) {
            flaws.add(survey.appliance() + " is a witness; specify it with --witness instead of --member");
            return flaws;
        }
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(survey.appliance());
            if (nic == null) {
                flaws.add("no NIC of " + survey.appliance() + " is specified for " + slot.slot());
                continue;
            }
            survey.nics().stream()
                    .filter(n -> n.device().equals(nic.device()))
                    .findFirst()
                    .ifPresentOrElse(
                            n -> {
                                if (!n.portOf().isEmpty()) {
                                    flaws.add("NIC " + nic.device() + " of " + survey.appliance() + " is a port of "
                                            + n.portOf() + ": use " + n.portOf() + " instead");
                                } else if (nic.use() == Nic.Use.SPARE
                                        && !n.use().equals("free")) {
                                    flaws.add("NIC " + nic.device() + " of " + survey.appliance()
                                            + " cannot be used as a spare NIC: " + n.use());
                                }
                            },
                            () -> flaws.add("no NIC \"" + nic.device() + "\" on " + survey.appliance()
                                    + ": expected one of "
                                    + survey.nics().stream()
                                            .map(Views.NicView::device)
                                            .collect(Collectors.joining(", "))));
        }
        Prerequisites.toJoin(group, survey).forEach(reason -> flaws.add(withRemedy(reason)));
        return flaws;
    }

    private static String withRemedy(Reason reason) {
        return reason.text() + " (" + reason.mend() + ")";
    }

    /**
     * Switches between the kernel's NFS or iSCSI server and the user-space server. The switch is refused while there
     * are exports or targets, because the two servers identify files differently and clients would have to reconnect.
     */
    public static GroupDefinition byKernel(GroupDefinition d, KernelServer server, boolean wanted) {
        List<String> served = server == KernelServer.NFS
                ? d.shares().stream()
                        .filter(share -> share.protocol() == Share.Protocol.NFS)
                        .map(Share::name)
                        .toList()
                : d.targets().stream().map(IscsiTarget::name).toList();
        if (d.byKernel().contains(server) != wanted && !served.isEmpty()) {
            throw new Invalid(
                    "kernel server",
                    server.word(),
                    "a protocol that group " + d.name() + " does not serve yet; to change the server, first remove "
                            + String.join(", ", served));
        }
        if (wanted
                && server == KernelServer.ISCSI
                && d.interfaces().stream()
                        .flatMap(slot -> slot.addresses().stream())
                        .allMatch(Cidr::isV6)) {
            throw new Invalid(
                    "kernel server", server.word(), "a group with an IPv4 address for the server to listen on");
        }
        Set<KernelServer> servers = new TreeSet<>(d.byKernel());
        boolean changed = wanted ? servers.add(server) : servers.remove(server);
        return changed ? d.withByKernel(List.copyOf(servers)) : d;
    }

    /**
     * Joins the group to a domain. It may rejoin the same domain, to change name servers or renew the machine account.
     */
    public static GroupDefinition withDomain(GroupDefinition d, Domain domain) {
        if (d.volumes().isEmpty()) {
            throw new Invalid(
                    "group",
                    d.name(),
                    "a group with a volume to store the machine account; to create one, run: sfo volume create");
        }
        String realm = d.domain().orElse(domain).realm();
        if (!realm.equals(domain.realm())) {
            throw new Invalid(
                    "realm",
                    domain.realm(),
                    realm + ", which the group has joined; to change domains, first run: sfo domain leave " + d.name());
        }
        return d.withDomain(Optional.of(domain));
    }

    public static GroupDefinition withoutDomain(GroupDefinition d) {
        if (d.domain().isEmpty()) {
            throw new Invalid("group", d.name(), "a group that has joined a domain; to join one, run: sfo domain join");
        }
        return d.withDomain(Optional.empty());
    }

    private static boolean isForLease(Views.PluginView plugin) {
        return plugin.name().equals(Resource.IsolationLease.class.getSimpleName());
    }

    public static GroupDefinition withMac(GroupDefinition d, String slot, MacChoice mac) {
        if (d.interfaces().stream().noneMatch(i -> i.slot().equals(slot))) {
            throw new Invalid("interface", slot, "one of " + slots(d));
        }
        List<FailoverInterface> interfaces = d.interfaces().stream()
                .map(i -> i.slot().equals(slot) ? i.withMac(mac) : i)
                .toList();
        return d.withInterfaces(interfaces);
    }

    /** Starts the transition to the requested quorum settings. */
    public static GroupDefinition withTerms(GroupDefinition d, Requests.TermsChange c) {
        Set<String> witnesses = new TreeSet<>(d.witnesses());
        for (String more : c.more()) {
            if (d.members().contains(more)) {
                throw new Invalid("witness", more, "an appliance that is not a member; members already vote");
            }
            witnesses.add(more);
        }
        for (String fewer : c.fewer()) {
            if (!witnesses.remove(fewer)) {
                throw new Invalid(
                        "witness",
                        fewer,
                        d.witnesses().isEmpty()
                                ? "a witness of group " + d.name() + ", which has none"
                                : "one of " + String.join(", ", d.witnesses()));
            }
        }
        return ProtectionRules.checked(
                d,
                d.towards(new Terms(
                        d.home(),
                        d.members(),
                        List.copyOf(witnesses),
                        c.lease().orElse(d.lease()),
                        c.tiebreaker().orElse(d.tiebreaker()))));
    }

    /**
     * The reasons to refuse new quorum settings: silent or unknown witnesses, agents that are too old, and missing
     * tools for a lease. Departing voters are not checked.
     */
    public static List<String> flawsOfTerms(
            GroupDefinition before, GroupDefinition after, List<Views.SurveyView> surveys) {
        List<String> flaws = new ArrayList<>();
        after.witnesses().stream()
                .filter(witness -> !before.hasVoter(witness))
                .forEach(witness -> silent(witness, surveys, flaws));
        for (Views.SurveyView survey : surveys) {
            Prerequisites.toVote(after, survey).ifPresent(reason -> flaws.add(withRemedy(reason)));
            if (after.members().contains(survey.appliance()) && after.lease().isPresent()) {
                Prerequisites.missing(survey, DefinitionRules::isForLease, Reason.Weight.BLOCKS)
                        .ifPresent(reason -> flaws.add(withRemedy(reason)));
            }
            checkKnowsVoters(after.on(after.terms()), survey, flaws);
        }
        return flaws;
    }

    /**
     * Starts the transition to the requested members. A member that replaces the home becomes the home.
     *
     * @param holder the active appliance, which cannot be removed
     */
    public static GroupDefinition withMembers(GroupDefinition d, Requests.MembersChange c, String holder) {
        List<String> members = new ArrayList<>(d.members());
        c.in().ifPresent(in -> mayJoin(d, c, in));
        if (c.out().isPresent()) {
            String out = c.out().get();
            mayLeave(d, out, holder);
            members.replaceAll(member -> member.equals(out) ? c.in().orElse("") : member);
            members.remove("");
        } else {
            members.addAll(c.in().stream().toList());
        }
        if (members.size() < 2) {
            throw new Invalid(
                    "members",
                    String.join(", ", members),
                    "at least two members; to replace the member, run: sfo group replace " + d.name() + " "
                            + c.out().orElseThrow() + " NEW" + backingOptions(d, c)
                            + "; to remove the group, run: sfo group destroy " + d.name());
        }
        String home = members.contains(d.home()) ? d.home() : c.in().orElse(holder);
        GroupDefinition joined =
                ProtectionRules.withHolders(c.in().map(in -> joined(d, c, in)).orElse(d), c);
        return ProtectionRules.checked(d, joined.towards(d.terms().of(home, List.copyOf(members))));
    }

    /** Rebuilds a member under its own name. It keeps its NICs and backings unless new ones are given. */
    public static GroupDefinition withRebuilt(GroupDefinition d, Requests.MembersChange c) {
        String member = c.in().orElseThrow();
        if (!d.members().contains(member)) {
            throw Invalid.notFound("member", member, "one of " + String.join(", ", d.members()));
        }
        needKnownParts(d, c);
        return joined(d, c, member);
    }

    private static void mayJoin(GroupDefinition d, Requests.MembersChange c, String in) {
        if (d.members().contains(in)) {
            throw Invalid.exists(
                    "member", in, "an appliance that is not already a member (" + String.join(", ", d.members()) + ")");
        }
        if (d.witnesses().contains(in)) {
            throw new Invalid(
                    "member",
                    in,
                    "an appliance that is not a witness; first run: sfo group set " + d.name() + " --no-witness " + in);
        }
        needKnownParts(d, c);
        // If no DRBD devices are given for a new member, it inherits another member's device names, as in earlier
        // releases. Those names could refer to any disk on the new member, so refuse --wipe when adding a spare.
        String missing = backingOptions(d, c);
        if (!missing.isEmpty() && c.wipe() && c.out().isEmpty()) {
            throw new Invalid("member", in, "a block device on " + in + " for each DRBD volume; add:" + missing);
        }
    }

    /**
     * Suggests a {@code --backing} option for each managed DRBD volume for which the request names no device. Each
     * option starts with a space.
     */
    public static String backingOptions(GroupDefinition d, Requests.MembersChange c) {
        return d.volumes().stream()
                .filter(volume ->
                        volume.managedDrbd().isPresent() && !c.backing().containsKey(volume.name()))
                .map(volume -> " --backing " + volume.name() + "=/dev/disk/by-id/DISK")
                .collect(Collectors.joining());
    }

    private static void needKnownParts(GroupDefinition d, Requests.MembersChange c) {
        c.nics().keySet().stream()
                .filter(slot -> d.interfaces().stream().noneMatch(i -> i.slot().equals(slot)))
                .findFirst()
                .ifPresent(slot -> {
                    throw new Invalid("interface", slot, "one of " + slots(d));
                });
        c.backing().keySet().stream()
                .filter(volume -> d.volume(volume).isEmpty())
                .findFirst()
                .ifPresent(volume -> {
                    throw noVolume(d, volume);
                });
        for (Volume volume : d.volumes()) {
            if (volume.common().isPresent()
                    && volume.managedDrbd().isEmpty()
                    && c.backing().containsKey(volume.name())) {
                throw Invalid.of(
                        "backing",
                        volume.name(),
                        c.backing().get(volume.name()),
                        "no value, because the volume is on " + volume.common().get() + " on every member");
            }
        }
    }

    private static void mayLeave(GroupDefinition d, String out, String holder) {
        if (!d.members().contains(out)) {
            throw Invalid.notFound("member", out, "one of " + String.join(", ", d.members()));
        }
        if (out.equals(holder)) {
            throw new Invalid("member", out, "a standby; make another member the active appliance first");
        }
    }

    /** Adds the new member's NICs and backing storage to the definition. */
    private static GroupDefinition joined(GroupDefinition d, Requests.MembersChange c, String in) {
        String like = c.out().orElse(d.home());
        List<FailoverInterface> interfaces = d.interfaces().stream()
                .map(i -> {
                    Map<String, Nic> nics = new HashMap<>(i.nics());
                    Optional.ofNullable(c.nics().getOrDefault(i.slot(), nics.get(like)))
                            .ifPresent(nic -> nics.put(in, nic));
                    return i.on(nics);
                })
                .toList();
        List<Volume> volumes = d.volumes().stream()
                .map(v -> {
                    Map<String, String> backing = new HashMap<>(v.backing());
                    backing.put(
                            in,
                            v.common()
                                    .orElse(c.backing()
                                            .getOrDefault(v.name(), c.rebuilds() ? backing.getOrDefault(in, "") : "")));
                    Optional<String> given = Optional.ofNullable(c.backing().get(v.name()));
                    return v.on(backing)
                            .withManagedDrbd(v.managedDrbd()
                                    .map(managed -> c.out().isPresent()
                                            ? managed.replacing(like, in, given)
                                            : managed.adding(in, like, given)));
                })
                .toList();
        return d.withInterfaces(interfaces).withVolumes(volumes);
    }

    /** The reasons to refuse a new member: it does not respond, is unknown to the others, or lacks a prerequisite. */
    public static List<String> flawsOfMembers(
            GroupDefinition before, GroupDefinition after, List<Views.SurveyView> surveys) {
        List<String> flaws = new ArrayList<>();
        for (String member : after.members()) {
            if (!before.members().contains(member)) {
                checkMember(after, member, surveys, flaws);
            }
        }
        surveys.stream()
                .filter(survey -> before.members().contains(survey.appliance())
                        || !after.members().contains(survey.appliance()))
                .forEach(survey ->
                        Prerequisites.toVote(after, survey).ifPresent(reason -> flaws.add(withRemedy(reason))));
        surveys.forEach(survey -> checkKnowsVoters(after.on(after.terms()), survey, flaws));
        return flaws;
    }

    private static String slots(GroupDefinition d) {
        return d.interfaces().stream().map(FailoverInterface::slot).collect(Collectors.joining(", "));
    }

    public static GroupDefinition withShares(GroupDefinition d, List<Requests.NewShare> added) {
        ShareLimits.needRoom(d, added.size());
        int id = d.lastShareId();
        List<Share> shares = new ArrayList<>(d.shares());
        Set<String> names = shares.stream().map(ImportRules::key).collect(Collectors.toCollection(HashSet::new));
        for (Requests.NewShare n : added) {
            if (d.volume(n.volume()).isEmpty()) {
                throw noVolume(d, n.volume());
            }
            Share share = n.as(++id);
            if (!names.add(ImportRules.key(share))) {
                throw nameInUse(share);
            }
            shares.add(share);
        }
        return checkedShares(d.withShares(List.copyOf(shares)));
    }

    public static void requireUnusedName(GroupDefinition d, Share share) {
        if (find(d.shares(), share.protocol(), share.name()) >= 0) {
            throw nameInUse(share);
        }
    }

    private static Invalid nameInUse(Share share) {
        return Invalid.exists(share.protocol() + " share", share.name(), "a name that is not already in use");
    }

    /**
     * Adds each share in {@code changed}, replacing any share of the same name. NFS file handles contain the share's
     * ID, so a replaced share keeps its ID unless its directory changes.
     */
    public static GroupDefinition withReplacedShares(GroupDefinition d, List<Share> changed, List<Share> removed) {
        Map<String, Share> shares = new LinkedHashMap<>();
        d.shares().forEach(share -> shares.put(ImportRules.key(share), share));
        removed.forEach(share -> shares.remove(ImportRules.key(share)));
        List<Requests.NewShare> added = new ArrayList<>();
        for (Share share : changed) {
            Requests.NewShare asked = Requests.NewShare.of(share);
            Share former = shares.get(ImportRules.key(share));
            if (former != null
                    && former.volume().equals(share.volume())
                    && former.directory().equals(share.directory())) {
                shares.put(ImportRules.key(share), asked.as(former.id()));
            } else {
                shares.remove(ImportRules.key(share));
                added.add(asked);
            }
        }
        return withShares(d.withShares(List.copyOf(shares.values())), added);
    }

    public static Invalid noVolume(GroupDefinition d, String volume) {
        return Invalid.notFound(
                "volume",
                volume,
                d.volumes().isEmpty()
                        ? "a volume of group " + d.name() + ", which has none; to create one, run: sfo volume create"
                        : "one of " + d.volumes().stream().map(Volume::name).collect(Collectors.joining(", ")));
    }

    public static GroupDefinition withChanged(GroupDefinition d, Requests.ShareChange c) {
        int at = need(d, c.protocol(), c.name());
        Share s = d.shares().get(at);
        Map<String, String> options = new HashMap<>(s.options());
        if (c.clients().isPresent()) {
            options.remove(Audience.OPTION);
        }
        if (!List.of("", Rights.ALL).contains(c.options().getOrDefault(Rights.WRITE, ""))) {
            // Named writers replace the list of valid users.
            options.remove(Rights.VALID_USERS);
        }
        options.putAll(c.options());
        options.values().removeIf(String::isEmpty);
        List<Share> shares = new ArrayList<>(d.shares());
        Share asked = new Share(
                s.name(),
                s.protocol(),
                s.volume(),
                s.path(),
                c.readOnly().orElse(s.readOnly()),
                c.guest().orElse(s.guest()),
                c.clients().orElse(s.clients()),
                s.id(),
                options);
        shares.set(at, ShareDefaults.forChanged(d, s, asked));
        return checkedShares(d.withShares(List.copyOf(shares)));
    }

    private static GroupDefinition checkedShares(GroupDefinition group) {
        for (Share share : group.shares()) {
            Durability.setOn(share);
            Rights.check(share);
            OfficeShares.check(share);
            Audience.check(share);
        }
        Quota.check(group);
        return ShareLimits.sendable(NfsExports.checked(ContinuousRules.checked(group)));
    }

    public static GroupDefinition withoutShare(GroupDefinition d, Share.Protocol protocol, String name) {
        List<Share> shares = new ArrayList<>(d.shares());
        shares.remove(need(d, protocol, name));
        return d.withShares(List.copyOf(shares));
    }

    private static int need(GroupDefinition d, Share.Protocol protocol, String name) {
        int at = find(d.shares(), protocol, name);
        if (at < 0) {
            throw Invalid.notFound(
                    protocol + " share",
                    name,
                    "one of "
                            + d.shares().stream()
                                    .filter(s -> s.protocol() == protocol)
                                    .map(Share::name)
                                    .collect(Collectors.joining(", ", "\"", "\"")));
        }
        return at;
    }

    private static int find(List<Share> shares, Share.Protocol protocol, String name) {
        for (int i = 0; i < shares.size(); i++) {
            Share share = shares.get(i);
            // SMB share names are case-insensitive.
            if (share.protocol() == protocol && share.name().equalsIgnoreCase(name)) {
                return i;
            }
        }
        return -1;
    }

    /** Builds the new volume, with a default backing for each member that has none. */
    private static Volume volume(GroupDefinition d, Requests.NewVolume n, int port) {
        if (d.volume(n.name()).isPresent()) {
            throw Invalid.exists("volume", n.name(), "a name that is not already in use in group " + d.name());
        }
        Map<String, String> backing = new HashMap<>();
        for (String member : d.members()) {
            backing.put(member, n.backing().getOrDefault(member, ""));
        }
        for (String named : n.backing().keySet()) {
            if (!d.members().contains(named)) {
                throw new Invalid("backing of", named, "a member: one of " + String.join(", ", d.members()));
            }
        }
        return new Volume(n.name(), n.bytes(), n.fileSystem(), n.mode(), n.onLinkLoss(), port, backing);
    }

    public static GroupDefinition withVolume(GroupDefinition d, Volume volume) {
        List<Volume> volumes = new ArrayList<>(d.volumes());
        volumes.add(volume);
        return ProtectionRules.checked(d, ProtectionRules.withVolumes(d, List.copyOf(volumes)));
    }

    /**
     * Builds the new volumes, and validates each against the earlier ones.
     *
     * @param known all known groups, including this one, because their mirror ports must differ
     */
    public static List<Volume> volumes(
            GroupDefinition d, Collection<GroupDefinition> known, List<Requests.NewVolume> asked) {
        int port = nextPort(known);
        List<Volume> made = new ArrayList<>();
        GroupDefinition sofar = d;
        for (Requests.NewVolume n : asked) {
            made.add(volume(sofar, n, port++));
            sofar = withVolume(sofar, made.get(made.size() - 1));
        }
        return made;
    }

    /** One more than the highest mirror port of any known volume. */
    public static int nextPort(Collection<GroupDefinition> known) {
        return known.stream()
                .flatMap(group -> group.volumes().stream())
                .mapToInt(volume -> volume.port() + 1)
                .max()
                .orElse(FIRST_PORT);
    }

    /** @param pattern the discovery pattern to store with the group */
    public static GroupDefinition withVolumes(GroupDefinition d, List<Volume> more, Optional<String> pattern) {
        GroupDefinition changed = d;
        for (Volume volume : more) {
            changed = withVolume(changed, volume);
        }
        List<String> patterns = new ArrayList<>(d.patterns());
        pattern.filter(p -> !patterns.contains(p)).ifPresent(patterns::add);
        return patterns.equals(d.patterns()) ? changed : changed.withPatterns(List.copyOf(patterns));
    }

    /** Removes a pattern. The volumes that it matched stay in the group. */
    public static GroupDefinition withoutPattern(GroupDefinition d, String pattern) {
        if (!d.patterns().contains(pattern)) {
            throw new Invalid(
                    "pattern",
                    pattern,
                    d.patterns().isEmpty()
                            ? "a pattern of group " + d.name() + ", which has none"
                            : "one of " + String.join(", ", d.patterns()));
        }
        return d.withPatterns(
                d.patterns().stream().filter(p -> !p.equals(pattern)).toList());
    }

    public static GroupDefinition withoutVolume(GroupDefinition d, String volume) {
        if (d.domain().isPresent() && d.volumes().get(0).name().equals(volume)) {
            throw new Invalid(
                    "volume",
                    volume,
                    "a volume that does not store the group's machine account; first run: sfo domain leave "
                            + d.name());
        }
        if (!d.users().isEmpty() && d.volumes().get(0).name().equals(volume)) {
            throw new Invalid(
                    "volume",
                    volume,
                    "a volume that does not store the passwords of the group's users; first run: sfo user remove "
                            + d.name() + " " + d.users().get(0).name());
        }
        List<String> shares = d.shares().stream()
                .filter(s -> s.volume().equals(volume))
                .map(s -> s.protocol() + " " + s.name())
                .toList();
        if (!shares.isEmpty()) {
            throw new Invalid("volume", volume, "a volume without shares; first remove " + String.join(", ", shares));
        }
        List<String> targets = d.targets().stream()
                .filter(t -> t.luns().stream().anyMatch(l -> l.volume().equals(volume)))
                .map(IscsiTarget::name)
                .toList();
        if (!targets.isEmpty()) {
            throw new Invalid(
                    "volume",
                    volume,
                    "a volume without LUNs; first remove the LUNs of target " + String.join(", ", targets));
        }
        List<String> services = d.services().stream()
                .filter(s -> s.volume().equals(volume))
                .map(AutoService::name)
                .toList();
        if (!services.isEmpty()) {
            throw new Invalid("volume", volume, "a volume without jobs; first remove " + String.join(", ", services));
        }
        return ProtectionRules.withVolumes(
                d, d.volumes().stream().filter(v -> !v.name().equals(volume)).toList());
    }
}
