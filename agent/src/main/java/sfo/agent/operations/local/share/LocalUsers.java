package sfo.agent.operations.local.share;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.UserOperations;
import sfo.agent.operations.UserOperations.Password;
import sfo.agent.operations.UserOperations.UserView;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.RemovedUsers;
import sfo.agent.rules.definition.UserImportRules;
import sfo.agent.rules.definition.UserImportRules.Plan;
import sfo.agent.rules.definition.UserImportRules.Row;
import sfo.agent.rules.definition.UserRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.saga.Planner;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.UserAccounts;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.UnixAccounts;

/** Stores a group's users in its definition and their passwords on its first volume. */
public record LocalUsers(GroupsPart part, GroupAccess access) implements UserOperations {
    private static final Logger LOG = LoggerFactory.getLogger(LocalUsers.class);
    private static final Duration LIMIT = Duration.ofSeconds(30);
    /** For work that grows with the number of users or files. */
    private static final Duration LONG_LIMIT = Duration.ofMinutes(30);

    /** Blocking work on the host. */
    private interface HostWork<T> {
        T run(UserAccounts accounts, Call call) throws HostException;
    }

    /** A step that needs this appliance's accounts, and all groups that it knows. */
    private interface Decision {
        CompletionStage<Answer> run(GroupDefinition now, UnixAccounts here, List<GroupDefinition> known);
    }

    /** What follows once the user's new state has been checked. */
    private interface Next {
        CompletionStage<Answer> run(GroupDefinition now, GroupUser user);
    }

    @Override
    public CompletionStage<Answer> users(String group) {
        return access.ifKnown(group, known -> {
            GroupDefinition now = known.state().definition().orElseThrow();
            return access.notNow(group, known).isPresent()
                            || part.host().userAccounts().isEmpty()
                    ? completedFuture(listed(now, Optional.empty()))
                    : withPassword(now)
                            .thenApply(names -> listed(now, Optional.of(names)))
                            .exceptionally(LocalUsers::refused);
        });
    }

    private static Answer listed(GroupDefinition group, Optional<Set<String>> passwords) {
        Map<String, Optional<GroupUser>> all = new TreeMap<>();
        passwords.orElse(Set.of()).forEach(name -> all.put(name, Optional.empty()));
        group.users().forEach(user -> all.put(user.name(), Optional.of(user)));
        return Answer.done(
                "",
                all.entrySet().stream()
                        .map(user -> new UserView(
                                user.getKey(),
                                user.getValue(),
                                passwords.map(names -> names.contains(user.getKey())),
                                user.getValue()
                                        .filter(account -> !account.mayLogOn())
                                        .isPresent()))
                        .toList());
    }

    @Override
    public CompletionStage<Answer> addUser(Requests.NewUser asked, Password password, Operator by) {
        return ifAddable(
                asked,
                (now, user) -> prepareCopy(now, user, password)
                        .thenCompose(prepared -> access.change(
                                now.name(),
                                d -> UserRules.with(d, user),
                                "user " + user.name() + " was added with ID " + user.uid(),
                                by))
                        .thenCompose(answer -> setUp(now, user, password, answer)));
    }

    @Override
    public CompletionStage<Answer> checkUser(Requests.NewUser asked) {
        return ifAddable(asked, (now, user) -> completedFuture(Answer.done("")));
    }

    private CompletionStage<Answer> ifAddable(Requests.NewUser asked, Next next) {
        Set<String> keys = new TreeSet<>(asked.groups().keySet());
        keys.add(asked.name());
        return withAccounts(asked.group(), keys, (now, here, known) -> {
            GroupUser user = UserRules.made(now, asked, here, known);
            boolean isNew = RemovedUsers.isNew(user, here, known);
            Consumer<List<SurveyView>> check = surveys -> RemovedUsers.needAbsent(now, user, asked, known, surveys);
            return ifMembersAgree(now, user, isNew ? check : surveys -> {}, next);
        });
    }

    @Override
    public CompletionStage<Answer> changeGroups(
            String group, String name, Map<String, Optional<Long>> joined, List<String> left, Operator by) {
        return ifChangeable(
                group,
                name,
                joined,
                left,
                (now, user) -> stillGranted(group, name, left)
                        .thenCompose(remark -> access.change(
                                group,
                                d -> UserRules.replacing(d, user),
                                "the groups of user " + name + " were changed" + (remark.isEmpty() ? "" : "." + remark),
                                by))
                        .thenCompose(answer -> updateAccount(name, answer)));
    }

    @Override
    public CompletionStage<Answer> checkGroups(
            String group, String name, Map<String, Optional<Long>> joined, List<String> left) {
        return ifChangeable(
                group,
                name,
                joined,
                left,
                (now, user) -> stillGranted(group, name, left).thenApply(Answer::done));
    }

    private CompletionStage<Answer> ifChangeable(
            String group, String name, Map<String, Optional<Long>> joined, List<String> left, Next next) {
        return withAccounts(
                group,
                joined.keySet(),
                (now, here, known) -> ifMembersAgree(
                        now,
                        UserRules.withGroups(UserRules.need(now, name), joined, left, here, UserRules.everyone(known)),
                        surveys -> {},
                        next));
    }

    private CompletionStage<String> stillGranted(String group, String name, List<String> left) {
        return access.definitions()
                .thenApply(known -> UserRules.toLeaveElsewhere(group, name, left, known))
                .thenApply(commands -> commands.isEmpty()
                        ? ""
                        : " The user stays in a Unix group while another group grants that. To end it, also run: "
                                + String.join("; ", commands));
    }

    private CompletionStage<GroupUser> prepareCopy(GroupDefinition group, GroupUser user, Password password) {
        return onHost((accounts, call) -> {
            if (password instanceof Password.Copied copied
                    && !accounts.usersIn(copied.database(), group.name(), state(group), call)
                            .contains(user.name())) {
                throw new HostException(copied.database() + " has no user " + user.name() + ". No changes were made.");
            }
            if (password instanceof Password.Copied copied && copied.serverSid().isPresent()) {
                List<Path> volumes = group.volumes().stream()
                        .map(volume -> access.mountPoint(group.name(), volume.name()))
                        .toList();
                accounts.setServerSid(
                        group.name(), state(group), volumes, copied.serverSid().get(), Call.within(LONG_LIMIT));
            }
            return user;
        });
    }

    private CompletionStage<Answer> withAccounts(String group, Set<String> keys, Decision decision) {
        return onActive(
                group,
                now -> onHost((accounts, call) -> accounts.lookUp(keys, call))
                        .thenCompose(
                                here -> access.definitions().thenCompose(known -> decision.run(now, here, known))));
    }

    /** Runs {@code next} unless a member has a conflicting account, or {@code check} throws. */
    private CompletionStage<Answer> ifMembersAgree(
            GroupDefinition now, GroupUser user, Consumer<List<SurveyView>> check, Next next) {
        return ifMembersAgree(
                now,
                List.of(user),
                surveys -> Prerequisites.toChange(now, UserRules.replacing(now, user), surveys),
                surveys -> {
                    check.accept(surveys);
                    return user.adoptedGroups().isEmpty()
                            ? next.run(now, user)
                            : canRemember(now)
                                    .thenCompose(can -> next.run(now, can ? user : user.withoutAdoptedGroups()));
                });
    }

    private CompletionStage<Answer> ifMembersAgree(
            GroupDefinition now,
            List<GroupUser> users,
            Function<List<SurveyView>, List<Reason>> missing,
            Function<List<SurveyView>, CompletionStage<Answer>> next) {
        return access.prerequisites
                .surveyReachable(RemovedUsers.probe(now, users))
                .thenCompose(surveys -> {
                    List<Reason> obstacles = Stream.concat(
                                    missing.apply(surveys).stream(),
                                    surveys.stream()
                                            .flatMap(survey -> survey.findings().stream())
                                            .filter(ReasonCode.ACCOUNT_DIFFERS::isOf)
                                            .distinct()
                                            .map(reason -> new Reason(
                                                    reason.code(),
                                                    Reason.Weight.BLOCKS,
                                                    reason.text(),
                                                    "choose another name, specify other IDs with --uid or --group NAME:ID, or, "
                                                            + reason.mend())))
                            .toList();
                    return obstacles.isEmpty()
                            ? next.apply(surveys)
                            : completedFuture(Answer.refused(
                                    (users.size() == 1
                                                    ? "User " + users.getFirst().name()
                                                    : "The users")
                                            + " cannot be set up on every member. No changes were made.",
                                    obstacles));
                });
    }

    /** False during a rolling upgrade, which must not hold up a change of users. An older voter would drop the records. */
    private CompletionStage<Boolean> canRemember(GroupDefinition group) {
        return access.prerequisites
                .surveyReachable(List.copyOf(group.voters()))
                .thenApply(surveys -> surveys.stream().allMatch(survey -> survey.supports(Feature.REMOVED_USERS)));
    }

    private CompletionStage<Answer> setUp(GroupDefinition group, GroupUser user, Password password, Answer stored) {
        if (stored.exit() != ExitCode.DONE) {
            return completedFuture(stored);
        }
        return updateAccounts(Set.of(user.name()))
                .thenCompose(updated -> onHost((accounts, call) -> {
                    if (password instanceof Password.Typed typed) {
                        accounts.setPassword(group.name(), state(group), user.name(), typed.text(), call);
                    } else if (password instanceof Password.Copied copied) {
                        accounts.copyPassword(
                                copied.database(),
                                copied.serverSid().isPresent(),
                                group.name(),
                                state(group),
                                user.name(),
                                call);
                    }
                    return stored;
                }))
                .exceptionally(e -> Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "user " + user.name() + " is defined, but its account is incomplete: " + cause(e).getMessage()
                                + ". After correcting this, run: sfo user passwd " + group.name() + " " + user.name()));
    }

    /** Applies a stored change to this appliance's account before the command ends. */
    private CompletionStage<Answer> updateAccount(String name, Answer stored) {
        return stored.ifDone(() -> updateAccounts(Set.of(name))
                .thenApply(updated -> stored)
                .exceptionally(e -> Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "the change is stored, but user " + name + " may still have its earlier Unix groups: "
                                + cause(e).getMessage() + ". The agent tries again every minute")));
    }

    private CompletionStage<Set<String>> updateAccounts(Set<String> names) {
        Predicate<GroupUser> named = user -> names.contains(user.name());
        return access.definitions()
                .thenApply(known -> UserRules.kept(access.self(), known))
                .thenCompose(kept -> onHost((accounts, call) -> {
                    accounts.update(
                            kept.users().stream().filter(named).toList(),
                            kept.removed().stream().filter(named).toList(),
                            call);
                    return names;
                }));
    }

    @Override
    public CompletionStage<Answer> setDisabled(String group, String name, boolean disabled, Operator by) {
        UnaryOperator<GroupDefinition> change = d -> UserRules.withDisabled(d, name, disabled);
        String done = "user " + name
                + (disabled ? " was disabled, and its SMB sessions were ended. Its files are kept" : " was enabled");
        return onActive(
                        group,
                        now -> access.prerequisites.guard(
                                now, change.apply(now), () -> access.change(group, change, done, by)))
                .thenCompose(answer -> answer.ifDone(() -> complete(group, Set.of(), answer)));
    }

    @Override
    public CompletionStage<Answer> checkImport(String group, List<Row> rows) {
        Set<String> keys = new TreeSet<>();
        for (Row row : rows) {
            keys.add(row.name());
            keys.addAll(row.groups().keySet());
        }
        return withAccounts(group, keys, (now, here, known) -> {
            Plan plan = UserImportRules.plan(now, rows, here, known);
            List<Row> unseen = rows.stream()
                    .filter(row -> RemovedUsers.isNew(plan.user(row), here, known))
                    .toList();
            return ifMembersAgree(
                    now,
                    plan.changed(),
                    Prerequisites::toImportUsers,
                    surveys -> needAbsent(plan, unseen, known)
                            // An earlier import may be unfinished.
                            .thenCompose(absent -> settle(group, plan.names()))
                            .thenCompose(this::withPassword)
                            .thenApply(names -> Answer.done("", new Import(plan, names))));
        });
    }

    /** A member's findings do not say which user they concern, so this halves the rows until it has found the one. */
    private CompletionStage<Boolean> needAbsent(Plan plan, List<Row> rows, List<GroupDefinition> known) {
        GroupDefinition now = plan.before();
        GroupDefinition probe =
                RemovedUsers.probe(now, rows.stream().map(plan::user).toList());
        return access.prerequisites.surveyReachable(probe).thenCompose(surveys -> {
            if (rows.size() > 1 && !RemovedUsers.areAbsent(probe, known, surveys)) {
                int half = rows.size() / 2;
                return needAbsent(plan, rows.subList(0, half), known)
                        .thenCompose(absent -> needAbsent(plan, rows.subList(half, rows.size()), known));
            }
            if (rows.size() == 1) {
                Row row = rows.getFirst();
                try {
                    RemovedUsers.needAbsent(
                            now,
                            plan.user(row),
                            new Requests.NewUser(now.name(), row.name(), row.uid(), row.groups()),
                            known,
                            surveys);
                } catch (Invalid e) {
                    throw UserImportRules.atLine(row.line(), String.valueOf(e.getMessage()));
                }
            }
            return completedFuture(true);
        });
    }

    @Override
    public CompletionStage<Answer> importUsers(Plan plan, Map<GroupUser, String> passwords, Operator by) {
        String group = plan.before().name();
        return onActive(
                group,
                now -> onHost((accounts, call) -> {
                            if (!passwords.isEmpty()) {
                                accounts.stagePasswords(group, state(now), passwords, call);
                            }
                            return accounts;
                        })
                        // This change is the commit point.
                        .thenCompose(accounts -> (plan.changed().isEmpty()
                                        ? completedFuture(Answer.done(""))
                                        : access.change(group, plan::applyTo, "users were imported", by))
                                .whenComplete((answer, error) -> {
                                    if (error != null || answer.exit() != ExitCode.DONE) {
                                        accounts.abandonPasswords(state(now));
                                    }
                                }))
                        .thenCompose(answer -> answer.ifDone(() -> complete(group, plan.names(), answer))));
    }

    /** Applies a stored change to these users' Unix accounts and to Samba's database before the command ends. */
    private CompletionStage<Answer> complete(String group, Set<String> names, Answer stored) {
        return settle(group, names)
                .thenApply(settled -> stored)
                .exceptionally(
                        e -> Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                "the change is stored, but not yet in effect: " + cause(e).getMessage()
                                        + ". After correcting this, repeat the command. The agent also tries again every minute"));
    }

    private CompletionStage<GroupDefinition> settle(String group, Set<String> names) {
        return updateAccounts(names)
                .thenCompose(updated -> access.snapshot(group))
                .thenCompose(known -> onHost((accounts, call) -> {
                    GroupDefinition now = known.state().definition().orElseThrow();
                    accounts.settle(group, state(now), now.users(), Call.within(LONG_LIMIT));
                    return now;
                }));
    }

    @Override
    public CompletionStage<Answer> setPassword(String group, String name, String password, Operator by) {
        return onActive(
                group,
                now -> onHost((accounts, call) -> {
                    if (now.volumes().isEmpty()
                            || !accounts.withPassword(group, state(now), call).contains(name)) {
                        accounts.create(List.of(UserRules.need(now, name)), call);
                    }
                    accounts.setPassword(group, state(now), name, password, call);
                    // Samba enables a user who gets a new password.
                    accounts.settle(group, state(now), now.users(), call);
                    LOG.info("the password of user {} in group {} was changed by {}", name, group, by.user());
                    return Answer.done(
                            "the password of user " + name + " was changed, and its SMB sessions were ended");
                }));
    }

    @Override
    public CompletionStage<Answer> removeUser(String group, String name, Operator by) {
        String done = "user " + name
                + " was removed. Its files and its Unix account are kept, so that nobody else gets its ID";
        return withAccounts(
                group,
                Set.of(name),
                (now, here, known) -> withPassword(now).thenCompose(names -> {
                    if (!names.contains(name)) {
                        UserRules.need(now, name);
                    }
                    Optional<GroupUser> record = UserRules.toRemember(now, name, here);
                    return onHost((accounts, call) -> {
                                // The staged passwords of an import would be discarded once this user is missing.
                                accounts.settle(group, state(now), now.users(), call);
                                accounts.removePassword(group, state(now), name, call);
                                return name;
                            })
                            .thenCompose(removed -> canRemember(now))
                            .thenCompose(can -> access.change(
                                    group, d -> UserRules.without(d, name, record.filter(any -> can)), done, by))
                            .thenCompose(answer -> updateAccount(name, answer));
                }));
    }

    private CompletionStage<Set<String>> withPassword(GroupDefinition group) {
        return group.volumes().isEmpty()
                ? completedFuture(Set.of())
                : onHost((accounts, call) -> accounts.withPassword(group.name(), state(group), call));
    }

    private CompletionStage<Answer> onActive(String group, Function<GroupDefinition, CompletionStage<Answer>> next) {
        return access.ifKnownAndActive(
                group,
                known -> next.apply(known.state().definition().orElseThrow()).exceptionally(LocalUsers::refused));
    }

    private <T> CompletionStage<T> onHost(HostWork<T> work) {
        return part.runner()
                .blocking(() -> work.run(
                        part.host()
                                .userAccounts()
                                .orElseThrow(() -> new HostException("an embedded host has no Unix accounts")),
                        Call.within(LIMIT)));
    }

    private Path state(GroupDefinition group) {
        return Path.of(Planner.state(
                group, volume -> access.mountPoint(group.name(), volume).toString()));
    }

    private static Answer refused(Throwable failure) {
        if (cause(failure) instanceof HostException e) {
            return Answer.refused(String.valueOf(e.getMessage()), List.of());
        }
        throw new CompletionException(cause(failure));
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
