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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.UserOperations;
import sfo.agent.operations.UserOperations.Password;
import sfo.agent.operations.UserOperations.UserView;
import sfo.agent.operations.local.access.GroupAccess;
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
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.UnixAccounts;

/** Stores a group's users in its definition and their passwords on its first volume. */
public final class LocalUsers implements UserOperations {
    private static final Logger LOG = LoggerFactory.getLogger(LocalUsers.class);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** Blocking work on the host. */
    private interface HostWork<T> {
        T run(UserAccounts accounts, Call call) throws HostException;
    }

    private final GroupsPart part;
    private final GroupAccess access;

    public LocalUsers(GroupsPart part, GroupAccess access) {
        this.part = part;
        this.access = access;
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
                                user.getKey(), user.getValue(), passwords.map(names -> names.contains(user.getKey()))))
                        .toList());
    }

    @Override
    public CompletionStage<Answer> addUser(Requests.NewUser asked, Password password, Operator by) {
        Set<String> keys = new TreeSet<>(asked.groups().keySet());
        keys.add(asked.name());
        return onActive(
                asked.group(),
                now -> decide(keys, (here, known) -> UserRules.made(now, asked, here, known))
                        .thenCompose(user -> prepareCopy(now, user, password))
                        .thenCompose(user -> define(
                                now,
                                user,
                                d -> UserRules.with(d, user),
                                "user " + user.name() + " was added with ID " + user.uid(),
                                password,
                                by)));
    }

    @Override
    public CompletionStage<Answer> changeGroups(
            String group, String name, Map<String, Optional<Long>> joined, List<String> left, Operator by) {
        String done = "the groups of user " + name + " were changed";
        return onActive(
                group,
                now -> decide(
                                joined.keySet(),
                                (here, known) ->
                                        UserRules.withGroups(UserRules.need(now, name), joined, left, here, known))
                        .thenCompose(user ->
                                define(now, user, d -> UserRules.replacing(d, user), done, new Password.None(), by)));
    }

    private CompletionStage<GroupUser> prepareCopy(GroupDefinition group, GroupUser user, Password password) {
        return onHost((accounts, call) -> {
            if (password instanceof Password.Copied copied
                    && !accounts.usersIn(copied.database(), group.name(), state(group), call)
                            .contains(user.name())) {
                throw new HostException(copied.database() + " has no user " + user.name() + ". No changes were made.");
            }
            if (password instanceof Password.Copied copied && copied.serverSid().isPresent()) {
                accounts.setServerSid(
                        group.name(), state(group), copied.serverSid().get(), call);
            }
            return user;
        });
    }

    private CompletionStage<GroupUser> decide(
            Set<String> keys, BiFunction<UnixAccounts, List<GroupUser>, GroupUser> rule) {
        return onHost((accounts, call) -> accounts.lookUp(keys, call))
                .thenCombine(
                        access.snapshots(),
                        (here, groups) -> rule.apply(
                                here,
                                groups.stream()
                                        .filter(known -> !known.state().destroyed())
                                        .flatMap(known -> known.state().definition().stream())
                                        .flatMap(group -> group.users().stream())
                                        .toList()));
    }

    /** Asks the members for conflicting accounts, stores the user, and then sets up its account here. */
    private CompletionStage<Answer> define(
            GroupDefinition now,
            GroupUser user,
            UnaryOperator<GroupDefinition> change,
            String done,
            Password password,
            Operator by) {
        return access.prerequisites
                .surveyReachable(now.withUsers(List.of(user)))
                .thenCompose(surveys -> {
                    List<Reason> obstacles = Stream.concat(
                                    Prerequisites.toChange(now, change.apply(now), surveys).stream(),
                                    surveys.stream()
                                            .flatMap(survey -> survey.findings().stream())
                                            .filter(ReasonCode.ACCOUNT_DIFFERS::isOf)
                                            .map(reason -> new Reason(
                                                    reason.code(),
                                                    Reason.Weight.BLOCKS,
                                                    reason.text(),
                                                    "specify other IDs with --uid or --group NAME:ID, or, "
                                                            + reason.mend())))
                            .toList();
                    if (!obstacles.isEmpty()) {
                        return completedFuture(Answer.refused(
                                "User " + user.name() + " cannot be set up on every member. No changes were made.",
                                obstacles));
                    }
                    return access.change(now.name(), change, done, by)
                            .thenCompose(answer -> answer.exit() == ExitCode.DONE
                                    ? setUp(now, user, password, answer)
                                    : completedFuture(answer));
                });
    }

    private CompletionStage<Answer> setUp(GroupDefinition group, GroupUser user, Password password, Answer done) {
        return onHost((accounts, call) -> {
                    accounts.create(List.of(user), call);
                    if (group.users().stream()
                            .anyMatch(former -> former.name().equals(user.name()) && !former.equals(user))) {
                        accounts.endSessions(group.name(), user.name(), call);
                    }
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
                    return done;
                })
                .exceptionally(e -> Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "user " + user.name() + " is defined, but its account is incomplete: " + cause(e).getMessage()
                                + ". After correcting this, run: sfo user passwd " + group.name() + " " + user.name()));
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
                    LOG.info("the password of user {} in group {} was changed by {}", name, group, by.user());
                    return Answer.done("the password of user " + name + " was changed");
                }));
    }

    @Override
    public CompletionStage<Answer> removeUser(String group, String name, Operator by) {
        String done = "user " + name
                + " was removed. Its files and its Unix account are kept, so that nobody else gets its ID";
        return onActive(
                group,
                now -> withPassword(now).thenCompose(names -> {
                    if (!names.contains(name)) {
                        UserRules.need(now, name);
                    }
                    return onHost((accounts, call) -> {
                                accounts.removePassword(group, state(now), name, call);
                                return name;
                            })
                            .thenCompose(removed -> access.change(group, d -> UserRules.without(d, name), done, by));
                }));
    }

    private CompletionStage<Set<String>> withPassword(GroupDefinition group) {
        return group.volumes().isEmpty()
                ? completedFuture(Set.of())
                : onHost((accounts, call) -> accounts.withPassword(group.name(), state(group), call));
    }

    private CompletionStage<Answer> onActive(String group, Function<GroupDefinition, CompletionStage<Answer>> next) {
        return access.ifKnown(
                group,
                known -> access.notNow(group, known)
                        .<CompletionStage<Answer>>map(CompletableFuture::completedFuture)
                        .orElseGet(() -> next.apply(known.state().definition().orElseThrow())
                                .exceptionally(LocalUsers::refused)));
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
