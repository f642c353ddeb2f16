package sfo.agent.rules.readiness;

import java.lang.module.ModuleDescriptor.Version;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Audience;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Missing;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;

/** Decides which plugins a group needs, and reports what is missing on an appliance with a single install command. */
public final class Prerequisites {

    /** A failover can succeed without these. */
    private static final Set<String> OPTIONAL = Set.of(
            AutoService.COPYING,
            Volume.RESERVATIONS_PLUGIN,
            SmbModules.PREVIOUS_VERSIONS_PLUGIN,
            ServerSettings.DISCOVERY_PLUGIN,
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
            case ServerSettings.DISCOVERY_PLUGIN ->
                !group.serverSettings().names().isEmpty();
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

    /** Whether a change is refused without the plugin. */
    private static boolean requires(GroupDefinition group, String plugin) {
        return uses(group, plugin) && !plugin.equals(ServerSettings.DISCOVERY_PLUGIN);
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
                        missing(
                                survey,
                                p -> requires(group, p.name()) || p.family().equals("fence"),
                                Weight.BLOCKS)
                                .stream(),
                        olderRelease(group, survey, Weight.BLOCKS).stream())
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
                        missing(survey, p -> requires(added, p.name()), Weight.BLOCKS).stream(),
                        olderRelease(added, survey, Weight.BLOCKS).stream()))
                .toList();
    }

    /**
     * Why the agent is too old to be a voter. Voters store the definition and pass it on, and an old agent would drop
     * the fields that it does not know.
     */
    public static Optional<Reason> toVote(GroupDefinition group, SurveyView survey) {
        return tooOld(List.of(survey)).stream()
                .findFirst()
                .or(() -> unknownFields(group, survey).map(what -> olderRelease(survey, what, Weight.BLOCKS)));
    }

    private static Optional<String> unknownFields(GroupDefinition group, SurveyView survey) {
        if (!group.removedUsers().isEmpty() && !survey.supports(Feature.REMOVED_USERS)) {
            return Optional.of("the record of removed users");
        }
        if (!group.serverSettings().names().isEmpty() && !survey.supports(Feature.OFFICE_SHARES)) {
            return Optional.of("--server-name");
        }
        if (!group.users().stream().allMatch(GroupUser::mayLogOn) && !survey.supports(Feature.DISABLED_USERS)) {
            return Optional.of("disabled users");
        }
        return group.targets().stream().anyMatch(IscsiTarget::everyone) && !survey.supports(Feature.STATED_ACCESS)
                ? Optional.of("--everyone for a target")
                : Optional.empty();
    }

    public static List<Reason> toImportUsers(List<SurveyView> surveys) {
        return surveys.stream()
                .filter(survey -> !survey.supports(Feature.USER_IMPORT))
                .map(survey -> olderRelease(survey, "an import of users", Weight.BLOCKS))
                .toList();
    }

    /** Refuses the agents from before the previous release, with which this one is not tested. */
    public static List<Reason> tooOld(List<SurveyView> surveys) {
        return surveys.stream()
                .filter(survey -> !survey.features().containsAll(Feature.BASELINE))
                .map(survey -> tooOld(survey.appliance()))
                .toList();
    }

    /** The same for the status, from the version with which an agent answers. */
    public static Optional<Reason> tooOld(String appliance, String version) {
        return isBeforePreviousRelease(version)
                ? Optional.of(tooOld(appliance).withWeight(Weight.WARNS))
                : Optional.empty();
    }

    /** A version that does not begin with a number, as a build outside Maven has, counts as current. */
    private static boolean isBeforePreviousRelease(String version) {
        return version.matches("\\d+\\.[\\w.-]*\\w")
                && Version.parse(version.split("-", 2)[0]).compareTo(Version.parse(Feature.PREVIOUS_RELEASE)) < 0;
    }

    private static Reason tooOld(String appliance) {
        return ReasonCode.UPGRADE_NEEDED.blocks(
                "the agent on " + appliance + " is older than " + Feature.PREVIOUS_RELEASE
                        + ", the oldest release that this agent works with",
                "upgrade the agent on " + appliance + " to " + Feature.PREVIOUS_RELEASE + " first");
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
                        olderRelease(group, survey, worst).stream())
                .toList();
    }

    private static Optional<Reason> olderRelease(GroupDefinition group, SurveyView survey, Weight weight) {
        boolean stated = group.shares().stream()
                .anyMatch(
                        share -> Rights.of(share).exist() || Audience.of(share).isPresent());
        return toVote(group, survey)
                .or(() -> stated && !survey.supports(Feature.STATED_ACCESS)
                        ? Optional.of(olderRelease(survey, "the rights and the default audience of a share", weight))
                        : Optional.empty())
                .or(() -> group.shares().stream().anyMatch(OfficeShares::usesAny)
                                && !survey.supports(Feature.OFFICE_SHARES)
                        ? Optional.of(olderRelease(survey, "--homes, --recycle, --quota and --audit", weight))
                        : Optional.empty())
                .map(reason -> reason.withWeight(weight));
    }

    private static Reason olderRelease(SurveyView survey, String what, Weight weight) {
        return ReasonCode.UPGRADE_NEEDED.as(
                weight,
                "the agent on " + survey.appliance() + " is an older release that rejects " + what,
                "upgrade the agent on " + survey.appliance());
    }

    public static Optional<Reason> missing(SurveyView survey, Predicate<PluginView> needed, Weight weight) {
        return reason(survey.appliance(), lacks(survey, needed), weight);
    }

    private static List<Missing> lacks(SurveyView survey, Predicate<PluginView> needed) {
        return survey.plugins().stream()
                .filter(needed)
                .flatMap(Prerequisites::lacks)
                .toList();
    }

    /** The previous release sends only sentences, which are shown as they are. */
    private static Stream<Missing> lacks(PluginView plugin) {
        return plugin.missing().isEmpty()
                ? plugin.lacks().stream().map(sentence -> new Missing(sentence, List.of()))
                : plugin.missing().stream();
    }

    /** Combines everything that an appliance lacks into one reason. */
    static Optional<Reason> reason(String appliance, List<Missing> lacks, Weight weight) {
        if (lacks.isEmpty()) {
            return Optional.empty();
        }
        List<String> items = lacks.stream().map(Missing::text).distinct().toList();
        List<String> packages = lacks.stream()
                .flatMap(lack -> lack.packages().stream())
                .distinct()
                .sorted()
                .toList();
        String command = packages.isEmpty() ? "sfo plugin list" : "apt-get install " + String.join(" ", packages);
        return Optional.of(ReasonCode.ADAPTER_LACKS.as(
                weight, appliance + " lacks " + String.join(", ", items), "on " + appliance + ", run: " + command));
    }
}
