package sfo.agent.rules.readiness;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Audience;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShareOptions;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;

/** Decides which plugins a group needs, and reports what is missing on an appliance with a single install command. */
public final class Prerequisites {

    private static final String INSTALL = "apt-get install ";

    /** Surveys carry a missing prerequisite as "what: remedy". A remark in parentheses may follow the packages. */
    private static final Pattern INSTALLABLE = Pattern.compile("(.*): " + INSTALL + "([a-z0-9+. -]+?)( \\(.*\\))?");

    /** A failover can succeed without these. */
    private static final Set<String> OPTIONAL = Set.of(
            AutoService.COPYING,
            Volume.RESERVATIONS_PLUGIN,
            SmbModules.PREVIOUS_VERSIONS_PLUGIN,
            ContinuousShares.PLUGIN);

    private Prerequisites() {}

    /** Whether the group has a resource that needs the plugin. An unknown plugin of a newer agent is not needed. */
    public static boolean uses(GroupDefinition group, String plugin) {
        for (KernelServer server : KernelServer.values()) {
            if (plugin.equals(server.plugin())) {
                return group.byKernel().contains(server);
            }
        }
        return switch (plugin) {
            case "GroupHost", "FreeAddress", "ClosedInterface", "RaisedInterface", "OpenInterface" -> true;
            case "IsolationLease" -> group.lease().isPresent();
            case "CheckedFileSystem" -> hasVolume(group, v -> v.mirrorsAsynchronously() && !v.hasPool());
            case "MountedVolume" -> hasVolume(group, v -> !v.hasPool());
            case "ImportedPool" -> hasVolume(group, Volume::hasPool);
            case Volume.EXT4_PLUGIN -> hasVolume(group, v -> v.fileSystem() == Volume.FileSystem.EXT4);
            case Volume.XFS_PLUGIN -> hasVolume(group, v -> v.fileSystem() == Volume.FileSystem.XFS);
            case Volume.BTRFS_TOOLS_PLUGIN -> hasVolume(group, v -> v.fileSystem() == Volume.FileSystem.BTRFS);
            case "SmbServer" -> hasShare(group, Share.Protocol.SMB);
            case SmbModules.PLUGIN -> SmbModules.neededBy(group);
            case SmbModules.PREVIOUS_VERSIONS_PLUGIN -> SmbModules.showsPreviousVersions(group);
            case ContinuousShares.PLUGIN -> ContinuousShares.anyIn(group.shares());
            case "NfsServer" ->
                hasShare(group, Share.Protocol.NFS) && !group.byKernel().contains(KernelServer.NFS);
            case "AnsweringShares" -> !group.shares().isEmpty();
            case Domain.PLUGIN -> group.domain().isPresent();
            case "IscsiServer" ->
                !group.targets().isEmpty() && !group.byKernel().contains(KernelServer.ISCSI);
            case "AnsweringTargets" -> !group.targets().isEmpty();
            case "SystemdUnit" -> !group.units().isEmpty();
            case "AutoServices" -> !group.services().isEmpty();
            case AutoService.COPYING -> group.services().stream().anyMatch(Prerequisites::usesRsync);
            default -> hasVolume(group, v -> v.kind().plugins().contains(plugin));
        };
    }

    private static boolean hasVolume(GroupDefinition group, Predicate<Volume> matching) {
        return group.volumes().stream().anyMatch(matching);
    }

    private static boolean hasShare(GroupDefinition group, Share.Protocol protocol) {
        return group.shares().stream().anyMatch(share -> share.protocol() == protocol);
    }

    private static boolean usesRsync(AutoService service) {
        return !service.destination().isEmpty()
                && !Destination.parse(service.destination()).isStream();
    }

    /**
     * The missing prerequisites that prevent an appliance from becoming a member. Its configured fence agents must be
     * installed too.
     */
    public static List<Reason> toJoin(GroupDefinition group, SurveyView survey) {
        return Stream.concat(
                        missing(survey, p -> uses(group, p.name()) || p.family().equals("fence"), Weight.BLOCKS)
                                .stream(),
                        upgradeNeeded(group, survey, Weight.BLOCKS).stream())
                .toList();
    }

    /** The members' missing prerequisites for a change. A fault that is unrelated to the change does not block it. */
    public static List<Reason> toChange(GroupDefinition before, GroupDefinition after, List<SurveyView> surveys) {
        GroupDefinition added = after.withVolumes(added(before.volumes(), after.volumes()))
                .withShares(added(before.shares(), after.shares()))
                .withTargets(added(before.targets(), after.targets()))
                .withServices(added(before.services(), after.services()))
                .withUsers(added(before.users(), after.users()));
        return surveys.stream()
                .flatMap(survey -> Stream.concat(
                        missing(survey, p -> uses(added, p.name()), Weight.BLOCKS).stream(),
                        olderRelease(added, survey, Weight.BLOCKS).stream()))
                .toList();
    }

    /**
     * Why the agent is too old to be a voter. Voters store the definition and pass it on, and an old agent would drop
     * the fields that it does not know.
     */
    public static Optional<Reason> toVote(GroupDefinition group, SurveyView survey) {
        return unknownFields(group, survey).map(what -> olderRelease(survey, what, Weight.BLOCKS));
    }

    private static Optional<String> unknownFields(GroupDefinition group, SurveyView survey) {
        Map<Feature, String> used = new EnumMap<>(Feature.class);
        if (group.members().size() > 2 && !group.mirroredVolumes().isEmpty()) {
            used.put(Feature.SPARES, "mirrored volumes in a group of three or more");
        }
        group.autoFailover().ifPresent(on -> used.put(Feature.AUTO_FAILOVER, "automatic failover"));
        if (group.agreed().stream()
                .anyMatch(terms -> terms.lease().filter(Lease::isShort).isPresent())) {
            used.put(Feature.SHORT_LEASE, "a lease below 4 s");
        }
        boolean imaged = group.services().stream()
                .anyMatch(service -> service.kind() == AutoService.Kind.SNAP
                        && group.volume(service.volume())
                                .filter(v -> v.managedDrbd().isPresent()
                                        && List.of(Volume.FileSystem.EXT4, Volume.FileSystem.XFS)
                                                .contains(v.fileSystem()))
                                .isPresent());
        if (hasVolume(group, v -> v.managedDrbd().isPresent())
                && (imaged || group.members().size() > 2 || group.autoFailover().isPresent())) {
            used.put(Feature.DRBD_ENGINE, "automatic failover, spares or snapshots with --engine drbd");
        }
        if (hasVolume(group, Volume::hasTunnel)) {
            used.put(Feature.DRBD_TUNNEL, "encrypted DRBD volumes (the setting encrypt-drbd)");
        }
        if (group.targets().stream().flatMap(target -> target.luns().stream()).anyMatch(Lun::needsImportSupport)) {
            used.put(Feature.IMPORTED_LUNS, "the numbers and serials of imported LUNs");
        }
        if (group.services().stream()
                .anyMatch(service ->
                        service.keepDeleted().isPresent() || service.secrets().isPresent())) {
            used.put(Feature.COPY_OPTIONS, "--keep-deleted and --secrets for a sync");
        }
        if (group.interfaces().stream()
                .flatMap(slot -> slot.nics().values().stream())
                .anyMatch(nic -> nic.ipvlan() || nic.noMacTest())) {
            used.put(Feature.NIC_OPTIONS, "the NIC options ipvlan and no-mac-test");
        }
        group.removedUsers().forEach(user -> used.put(Feature.REMOVED_USERS, "the record of removed users"));
        if (group.targets().stream().anyMatch(IscsiTarget::everyone)) {
            used.put(Feature.STATED_ACCESS, "--everyone for a target");
        }
        group.tiebreaker().ifPresent(share -> used.put(Feature.TIEBREAKER, "a tie-breaker"));
        group.drills().ifPresent(schedule -> used.put(Feature.DRILLS, "scheduled drills"));
        group.units().forEach(unit -> used.put(Feature.UNITS, "the systemd units of a group"));
        if (!group.serverSettings().withNfs3Locks(false).equals(ServerSettings.DEFAULT)) {
            used.put(Feature.SERVER_SETTINGS, "--durability and --nfs-lease");
        }
        if (group.serverSettings().clientDurability()) {
            used.put(Feature.CLIENT_DURABILITY, "--durability client");
        } else if (group.shares().stream().anyMatch(share -> share.options().containsKey(Durability.OPTION))) {
            used.put(Feature.CLIENT_DURABILITY, "--durability for a share");
        }
        if (group.serverSettings().unmodified()) {
            used.put(Feature.UNMODIFIED_SERVERS, "the group setting --unmodified-servers on");
        }
        if (group.serverSettings().nfs3Locks()) {
            used.put(Feature.NFS3_LOCKS, "the group setting --nfs3-locks on");
        }
        return used.entrySet().stream()
                .filter(feature -> !survey.supports(feature.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    private static <T> List<T> added(List<T> before, List<T> after) {
        Set<T> known = Set.copyOf(before);
        return after.stream().filter(resource -> !known.contains(resource)).toList();
    }

    /**
     * The missing prerequisites that {@code sfo check} reports. Tools missing on the active appliance do not block a
     * failover away from it.
     */
    public static List<Reason> toFailOver(GroupDefinition group, SurveyView survey, String active) {
        Weight worst = survey.appliance().equals(active) ? Weight.WARNS : Weight.BLOCKS;
        boolean essential = !lacks(survey, p -> uses(group, p.name()) && !OPTIONAL.contains(p.name()))
                .isEmpty();
        return Stream.concat(
                        missing(survey, p -> uses(group, p.name()), essential ? worst : Weight.WARNS).stream(),
                        upgradeNeeded(group, survey, worst).stream())
                .toList();
    }

    private static Optional<Reason> upgradeNeeded(GroupDefinition group, SurveyView survey, Weight weight) {
        if (survey.supports(Feature.PER_RESOURCE_PREREQUISITES)) {
            return olderRelease(group, survey, weight);
        }
        return missing(survey, p -> firstReleaseRequires(group, p.name()) && !uses(group, p.name()), weight)
                .map(unused -> ReasonCode.UPGRADE_NEEDED.as(
                        weight,
                        "the agent on " + survey.appliance()
                                + " is an older release that requires tools this group does not use: " + unused.text(),
                        "upgrade the agent on " + survey.appliance() + ", or " + unused.mend()))
                .or(() -> olderRelease(group, survey, weight));
    }

    private static Optional<Reason> olderRelease(GroupDefinition group, SurveyView survey, Weight weight) {
        return unsupported(group, survey)
                .or(() -> unknownFields(group, survey))
                .map(what -> olderRelease(survey, what, weight));
    }

    private static Reason olderRelease(SurveyView survey, String what, Weight weight) {
        return ReasonCode.UPGRADE_NEEDED.as(
                weight,
                "the agent on " + survey.appliance() + " is an older release that rejects " + what,
                "upgrade the agent on " + survey.appliance());
    }

    private static Optional<String> unsupported(GroupDefinition group, SurveyView survey) {
        return group.shares().stream()
                .flatMap(share -> share.options().keySet().stream())
                .filter(ShareOptions.ADDED_AFTER_FIRST_RELEASE::contains)
                .findFirst()
                .filter(option -> !survey.supports(Feature.RESTRICTING_SHARE_OPTIONS))
                .map(option -> "the share option \"" + option + "\"")
                .or(() -> survey.supports(Feature.EXTENDED_SHARES)
                        ? Optional.empty()
                        : group.shares().stream()
                                .flatMap(share -> ShareOptions.beyondFirstRelease(share).stream())
                                .findFirst()
                                .map(what -> "the share " + what))
                .or(() -> !survey.supports(Feature.CONTINUOUS_SHARES)
                                && group.shares().stream()
                                        .anyMatch(share -> share.options().containsKey(ContinuousShares.OPTION))
                        ? Optional.of("continuous shares")
                        : Optional.empty())
                .or(() -> !survey.supports(Feature.STATED_ACCESS)
                                && group.shares().stream()
                                        .anyMatch(share -> Rights.of(share).exist()
                                                || Audience.of(share).isPresent())
                        ? Optional.of("the rights and the default audience of a share")
                        : Optional.empty())
                .or(() -> group.users().isEmpty() || survey.supports(Feature.GROUP_USERS)
                        ? Optional.empty()
                        : Optional.of("the users of a group"))
                .or(() -> hasVolume(group, v -> v.managedDrbd().isPresent()) && !survey.supports(Feature.MANAGED_DRBD)
                        ? Optional.of("volumes created with --engine drbd")
                        : Optional.empty());
    }

    private static boolean firstReleaseRequires(GroupDefinition group, String plugin) {
        return switch (plugin) {
            case "PrimaryVolume", "MirroredVolume", "MountedVolume", "SmbServer", "AnsweringShares" -> true;
            case "NfsServer" -> !group.byKernel().contains(KernelServer.NFS);
            default -> false;
        };
    }

    public static Optional<Reason> missing(SurveyView survey, Predicate<PluginView> needed, Weight weight) {
        return reason(survey.appliance(), lacks(survey, needed), weight);
    }

    private static List<String> lacks(SurveyView survey, Predicate<PluginView> needed) {
        return survey.plugins().stream()
                .filter(needed)
                .flatMap(plugin -> plugin.lacks().stream())
                .toList();
    }

    /** Combines everything that an appliance lacks into one reason. */
    static Optional<Reason> reason(String appliance, List<String> lacks, Weight weight) {
        if (lacks.isEmpty()) {
            return Optional.empty();
        }
        Set<String> items = new LinkedHashSet<>();
        Set<String> packages = new TreeSet<>();
        for (String lack : lacks) {
            Matcher installable = INSTALLABLE.matcher(lack);
            if (installable.matches()) {
                String remark = installable.group(3);
                items.add(installable.group(1) + (remark == null ? "" : " from " + installable.group(2) + remark));
                packages.addAll(List.of(installable.group(2).split(" ")));
            } else {
                items.add(lack);
            }
        }
        String command = packages.isEmpty() ? "sfo plugin list" : INSTALL + String.join(" ", packages);
        return Optional.of(ReasonCode.ADAPTER_LACKS.as(
                weight, appliance + " lacks " + String.join(", ", items), "on " + appliance + ", run: " + command));
    }
}
