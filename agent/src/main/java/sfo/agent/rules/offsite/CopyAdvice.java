package sfo.agent.rules.offsite;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.definition.AutoRules;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Warns about sync services whose copies protect less, or reveal more, than the operator may expect. */
public final class CopyAdvice {
    private CopyAdvice() {}

    /** The findings for {@code sfo check}. */
    public static List<Reason> forCheck(GroupDefinition group) {
        return group.services().stream()
                .flatMap(service -> Stream.concat(
                        keepsNothing(group, service, "").stream(),
                        unaskedSecrets(group, service).filter(any -> hasSecrets(group)).stream()))
                .toList();
    }

    private static Optional<Reason> keepsNothing(GroupDefinition group, AutoService service, String first) {
        return service.lacksRetention()
                ? Optional.of(ReasonCode.COPY_KEEPS_NOTHING.warns(
                        "job " + service.name() + " keeps no earlier state at " + service.destination()
                                + ", so its next run replaces a good file with a damaged one",
                        first + "run: " + set(group, service)
                                + (Destination.parse(service.destination()).isStream()
                                        ? " --keep-days "
                                        : " --keep-deleted ")
                                + AutoService.KEEP_DAYS))
                : Optional.empty();
    }

    private static boolean copiesSecretsUnasked(AutoService service) {
        return service.secrets().isEmpty() && service.copiesSecrets();
    }

    private static Optional<Reason> unaskedSecrets(GroupDefinition group, AutoService service) {
        if (!copiesSecretsUnasked(service)) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.COPY_HAS_SECRETS.warns(
                "job " + service.name() + " sends any passwords and CHAP secrets on volume " + service.volume() + " to "
                        + service.destination(),
                (service.syncsTo(Destination.Kind.ZFS) ? "an rsync destination" : "--no-secrets")
                        + " leaves them out; to accept this, run: " + set(group, service) + " --secrets"));
    }

    private static boolean hasSecrets(GroupDefinition group) {
        return !group.users().isEmpty()
                || group.domain().isPresent()
                || group.targets().stream().anyMatch(target -> target.chapUser().isPresent());
    }

    public static List<Reason> forNew(GroupDefinition group, AutoService service) {
        if (service.kind() != AutoService.Kind.SYNC) {
            return List.of();
        }
        List<Reason> reasons = new ArrayList<>();
        keepsNothing(group, service, "upgrade every appliance, then ").ifPresent(reasons::add);
        unaskedSecrets(group, service).ifPresent(reasons::add);
        if (!service.copiesSecrets() && hasSecrets(group)) {
            reasons.add(ReasonCode.COPY_OMITS.warns(
                    "the copy will have no passwords, CHAP secrets or domain account",
                    "to include them, run: " + set(group, service) + " --secrets"));
        }
        group.volume(service.volume())
                .filter(volume -> !volume.hasManagedMirror() && !AutoRules.hasChecksums(volume))
                .ifPresent(volume -> reasons.add(ReasonCode.COPY_OMITS.warns(
                        "volume " + volume.name()
                                + " has no snapshots, so the copy will lack its LUNs and not be from one point in time",
                        "use a volume with btrfs or ZFS, or one that the agents mirror")));
        return List.copyOf(reasons);
    }

    /**
     * What the members' surveys say about their access to a new service's destination. It blocks if the active appliance
     * cannot reach a remote one. A standby's lack of access only warns, because copies until a failover are better than none.
     */
    public static List<Reason> access(
            GroupDefinition group, AutoService service, String active, List<Views.SurveyView> surveys) {
        boolean remote = Destination.parse(service.destination()).host().isPresent();
        return Stream.concat(
                        surveys.stream()
                                .flatMap(survey -> survey.findings().stream()
                                        .filter(ReasonCode.DESTINATION_UNUSABLE::isOf)
                                        .map(reason ->
                                                remote && survey.appliance().equals(active)
                                                        ? reason.withWeight(Reason.Weight.BLOCKS)
                                                        : reason)),
                        group.members().stream()
                                .filter(member -> surveys.stream()
                                        .noneMatch(survey -> survey.appliance().equals(member)
                                                && survey.supports(Feature.DESTINATION_CHECKS)))
                                .map(member -> ReasonCode.DESTINATION_UNUSABLE.warns(
                                        member
                                                + " has not tested its access to the destination, because it is not responding or runs an earlier release",
                                        "when it is back and upgraded, run: sfo check " + group.name())))
                .toList();
    }

    private static String set(GroupDefinition group, AutoService service) {
        return "sfo job set " + group.name() + " " + service.name();
    }
}
