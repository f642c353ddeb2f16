package sfo.agent.rules.definition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.UnixAccounts;

/** Keeps a new user from inheriting the files, groups and rights of a removed user who had the same name. */
public final class RemovedUsers {
    /** The share options that give rights to the users whom they name. */
    private static final Set<String> GRANTS =
            Set.of(Rights.WRITE, Rights.READ, Rights.VALID_USERS, "write list", "read list", "admin users");

    private RemovedUsers() {}

    public static Stream<GroupUser> named(List<GroupDefinition> groups, String name) {
        return groups.stream()
                .flatMap(group -> group.removedUsers().stream())
                .filter(user -> user.name().equals(name));
    }

    /**
     * The removed user whom the request names with its ID, without its earlier groups. Empty if the new user would
     * inherit nothing.
     *
     * @param existing the account that has the name now
     * @param inUse whether that account belongs to a user of another group
     * @throws Invalid if the new user would inherit something
     */
    static Optional<GroupUser> restored(
            GroupDefinition group,
            Requests.NewUser asked,
            Optional<GroupUser> existing,
            boolean inUse,
            UnixAccounts here,
            List<GroupDefinition> known) {
        // An earlier release or a destroyed group leaves no record, but only the account.
        boolean leftOver = !inUse
                && here.user(asked.name())
                        .filter(UnixAccounts.User::createdByAgent)
                        .isPresent();
        List<GroupUser> removed = Stream.concat(
                        named(inUse ? List.of(group) : known, asked.name()), existing.filter(any -> leftOver).stream())
                .toList();
        Optional<GroupUser> wanted = removed.stream()
                .filter(user -> asked.uid().equals(Optional.of(user.uid())))
                .findFirst();
        if (wanted.isPresent() || removed.isEmpty()) {
            return wanted.map(GroupUser::withoutGivenGroups);
        }
        for (GroupUser user : removed) {
            if (existing.filter(account -> account.uid() == user.uid()).isPresent()) {
                throw refusal(user, "its Unix account and files remain");
            }
        }
        for (Share share : group.shares()) {
            if (dependsOnName(share, asked.name())) {
                throw refusal(
                        removed.get(removed.size() - 1),
                        "share " + share.name() + " would admit a new user to its files");
            }
        }
        return Optional.empty();
    }

    private static boolean dependsOnName(Share share, String name) {
        // This also finds the user's own Unix group, and a name with the server's name before it.
        return share.protocol() == Share.Protocol.SMB
                && (share.isPerUser()
                        || GRANTS.stream()
                                .flatMap(key -> Stream.of(
                                        share.options().getOrDefault(key, "").split("[\\s,;\"@+&\\\\]+")))
                                .anyMatch(name::equalsIgnoreCase));
    }

    /**
     * A definition with each user, with and without its other Unix groups. A member reports every entry as missing only if
     * it lacks the accounts themselves.
     */
    public static GroupDefinition probe(GroupDefinition group, List<GroupUser> users) {
        return group.withShares(List.of())
                .withUsers(users.stream()
                        .flatMap(user -> Stream.of(user, bare(user)))
                        .distinct()
                        .toList());
    }

    private static GroupUser bare(GroupUser user) {
        return new GroupUser(
                user.name(), user.uid(), user.primaryGroup(), Map.of(user.primaryGroup(), user.gid()), List.of());
    }

    /** Whether only another member could have the user's account. */
    public static boolean isNew(GroupUser user, UnixAccounts here, List<GroupDefinition> known) {
        return here.user(user.name()).isEmpty()
                && UserRules.everyone(known).stream()
                        .noneMatch(other -> other.name().equals(user.name()) && other.uid() == user.uid());
    }

    /** Whether {@link #needAbsent} would pass for each user of this {@link #probe}. */
    public static boolean areAbsent(GroupDefinition probe, List<GroupDefinition> known, List<SurveyView> surveys) {
        return surveys.stream()
                        .allMatch(survey ->
                                missing(survey.findings()) == probe.users().size())
                && probe.users().stream()
                        .allMatch(user -> named(known, user.name()).findAny().isEmpty());
    }

    private static long missing(List<Reason> findings) {
        return findings.stream().filter(ReasonCode.ACCOUNT_MISSING::isOf).count();
    }

    /**
     * Throws if another member may have a removed user's account under the name of a user who is new here. This appliance
     * lacks such an account if it was down or not yet installed while that user existed.
     *
     * @param surveys the members' findings for {@link #probe}
     */
    public static void needAbsent(
            GroupDefinition group,
            GroupUser user,
            Requests.NewUser asked,
            List<GroupDefinition> known,
            List<SurveyView> surveys) {
        int entries = probe(group, List.of(user)).users().size();
        Optional<GroupUser> removed = named(known, user.name()).reduce((earlier, later) -> later);
        for (String member : group.members()) {
            Optional<List<Reason>> findings = surveys.stream()
                    .filter(survey -> survey.appliance().equals(member))
                    .map(SurveyView::findings)
                    .findFirst();
            if (missing(findings.orElse(List.of())) == entries) {
                continue;
            }
            if (removed.isPresent()) {
                throw refusal(removed.get(), member + " may still have its Unix account");
            }
            if (findings.isPresent() && asked.uid().isEmpty()) {
                if (ReasonCode.CHECK_INCOMPLETE.isIn(findings.get())) {
                    throw new Invalid(
                            "user",
                            user.name(),
                            "a name that is free on every member, but " + member
                                    + " could not be checked. Repeat the command");
                }
                throw new Invalid(
                        "user",
                        user.name(),
                        "another name, because " + member + " may have the account of a removed user with this one."
                                + " To use that account, add the user with --uid " + user.uid());
            }
        }
    }

    private static Invalid refusal(GroupUser removed, String why) {
        return new Invalid(
                "user",
                removed.name(),
                "another name, because a removed user had this one, and " + why
                        + ". If this is the same person, add the user with --uid " + removed.uid());
    }
}
