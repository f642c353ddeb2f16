package sfo.agent.operations.local.access;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import sfo.agent.failover.StartPreflight;
import sfo.agent.group.GroupMember;
import sfo.agent.group.Groups;
import sfo.agent.group.GroupsPart;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.history.HistoryRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.runtime.AgentContext;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Reads the state of this appliance's groups and submits requests to their actors. All local operations share it. */
public final class GroupAccess {
    public static final Duration LOOK = Duration.ofSeconds(3);

    /**
     * How long to wait for the survey of an appliance that is still responding. It is longer than the time limit of any
     * probe in a survey.
     */
    private static final Duration BUSY_SURVEY = Duration.ofSeconds(10);

    private final AgentContext agent;
    private final GroupsPart part;
    public final PrerequisiteChecks prerequisites = new PrerequisiteChecks(this);

    public GroupAccess(AgentContext agent, GroupsPart part) {
        this.agent = agent;
        this.part = part;
    }

    public List<Reason> diskFault() {
        return agent.diskFault().stream()
                .map(
                        fault -> ReasonCode.DISK_UNWRITABLE.blocks(
                                fault,
                                "free disk space or make the directory writable; stop the agent before remounting the file system"))
                .toList();
    }

    /** The refusal to give while the journal's disk is not writable. */
    Optional<Answer> unstorable() {
        List<Reason> fault = diskFault();
        return fault.isEmpty()
                ? Optional.empty()
                : Optional.of(Answer.refused("Request refused. No changes were made.", fault));
    }

    /** The refusal to give if the group's resources cannot be changed on this appliance now. */
    public Optional<Answer> notNow(String group, GroupViews.Known s) {
        if (s.state().definition().isEmpty() || s.state().destroyed()) {
            return Optional.of(unknown(group, List.of()));
        }
        if (s.state().openOperation().isPresent()) {
            return Optional.of(Answers.busy(group, s.state().openOperation().get()));
        }
        if (s.standing() == Standing.UNCONFIRMED) {
            return Optional.of(Answers.notServing(group, self()));
        }
        return s.standing() == Standing.HOLDS
                ? unstorable()
                : Optional.of(Answer.refused(
                        "group " + group + " is not active on this appliance: run the command on "
                                + s.state().claim().appliance(),
                        List.of()));
    }

    /** Runs {@code next} unless the group's resources cannot be changed on this appliance now. */
    public CompletionStage<Answer> ifActive(String group, Function<GroupViews.Known, CompletionStage<Answer>> next) {
        return snapshot(group).thenCompose(known -> ifActive(group, known, next));
    }

    private CompletionStage<Answer> ifActive(
            String group, GroupViews.Known known, Function<GroupViews.Known, CompletionStage<Answer>> next) {
        Optional<Answer> refusal = notNow(group, known);
        return refusal.isPresent() ? CompletableFuture.completedFuture(refusal.get()) : next.apply(known);
    }

    /** The definitions of the groups that have not been destroyed. */
    public CompletionStage<List<GroupDefinition>> definitions() {
        return snapshots()
                .thenApply(groups -> groups.stream()
                        .filter(known -> !known.state().destroyed())
                        .flatMap(known -> known.state().definition().stream())
                        .toList());
    }

    public CompletionStage<List<Views.MemberView>> members() {
        return agent.members().exceptionally(restarting -> List.of());
    }

    /**
     * The peers that a command need not wait for: the cluster reports them as unreachable, down or absent, and no
     * messages arrive from them.
     */
    public CompletionStage<List<String>> silentPeers() {
        return members()
                .thenApply(members -> members.stream()
                        .filter(member -> !member.self()
                                && List.of("unreachable", "down", "absent").contains(member.state()))
                        .map(Views.MemberView::appliance)
                        .filter(peer -> !agent.hellos().isHeard(peer))
                        .toList());
    }

    /** The appliances for which this appliance has a fence device. */
    List<String> fenceable() {
        return agent.settings().fenceable();
    }

    public String self() {
        return agent.settings().appliance();
    }

    public CompletionStage<List<GroupViews.Known>> snapshots() {
        return names().thenCompose(
                        groups -> Stages.all(groups.stream().map(this::snapshot).toList()))
                .orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Sends a message to the group's actor, and returns the future that the actor completes. */
    public <T> CompletableFuture<T> ask(String group, Function<CompletableFuture<T>, GroupMember.Command> message) {
        CompletableFuture<T> reply = new CompletableFuture<>();
        part.registry().tell(new Groups.ToMember(group, message.apply(reply)));
        return reply;
    }

    public CompletableFuture<GroupViews.Known> snapshot(String group) {
        return ask(group, GroupMember.Show::new)
                .orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> {
                    throw new IllegalStateException("group " + group + " is not responding; see the agent's log", e);
                });
    }

    /** The surveys of those appliances that answer. */
    public CompletionStage<List<Views.SurveyView>> survey(List<String> appliances) {
        return survey(appliances, false, Optional.empty());
    }

    /** @param group the group for which each appliance is to report its findings */
    public CompletionStage<List<Views.SurveyView>> survey(
            List<String> appliances, boolean storage, Optional<GroupDefinition> group) {
        return survey(appliances, storage, group, false);
    }

    /** @param destinations whether each appliance also tests its access to the destinations of the group's services */
    public CompletionStage<List<Views.SurveyView>> survey(
            List<String> appliances, boolean storage, Optional<GroupDefinition> group, boolean destinations) {
        return Stages.present(appliances.stream().map(appliance -> {
            CompletableFuture<Views.SurveyView> reply = new CompletableFuture<>();
            part.registry().tell(new Groups.Survey(appliance, storage, group, destinations, reply));
            return PeerReply.await(reply, () -> responds(appliance), LOOK, BUSY_SURVEY);
        }));
    }

    /** Whether any group still gets messages from the appliance. False if the groups cannot be read in time. */
    private CompletionStage<Boolean> responds(String appliance) {
        return appliance.equals(self())
                ? CompletableFuture.completedFuture(true)
                : snapshots()
                        .thenApply(groups ->
                                groups.stream().anyMatch(group -> group.heard().contains(appliance)))
                        .exceptionally(unreadable -> false);
    }

    /** The reasons not to restart a group that is served here. */
    CompletionStage<List<Reason>> releaseObstacles(GroupViews.Known known) {
        return known.standing() != Standing.HOLDS
                        || known.state().openOperation().isPresent()
                ? CompletableFuture.completedFuture(List.of())
                : StartPreflight.ofGiver(
                        part.runner(),
                        SkipRules.without(
                                known.state().definition().orElseThrow(),
                                known.state().skipped()),
                        self(),
                        known.isFailing());
    }

    /** Runs {@code next}, which stops the group, unless the pre-flight checks find something {@code relevant}. */
    public CompletionStage<Answer> ifReleasable(
            String group, Predicate<Reason> relevant, Supplier<CompletionStage<Answer>> next) {
        return ifKnown(
                group,
                known -> releaseObstacles(known)
                        .thenApply(found -> found.stream().filter(relevant).toList())
                        .thenCompose(found -> found.isEmpty()
                                ? next.get()
                                : CompletableFuture.completedFuture(Answer.refused(
                                        "cannot stop group " + group + ". No changes were made.", found))));
    }

    public Path mountPoint(String group, String volume) {
        return part.host().mountPoint(group, volume);
    }

    public CompletionStage<Answer> ifKnown(String group, Function<GroupViews.Known, CompletionStage<Answer>> next) {
        return names().thenCompose(names -> {
            CompletionStage<Answer> unknown = CompletableFuture.completedFuture(unknown(group, names));
            return names.contains(group)
                    ? snapshot(group).thenCompose(s -> s.state().definition().isPresent() ? next.apply(s) : unknown)
                    : unknown;
        });
    }

    /** Like {@link #ifActive}, but does not address the actor of an unknown group. */
    public CompletionStage<Answer> ifKnownAndActive(
            String group, Function<GroupViews.Known, CompletionStage<Answer>> next) {
        return ifKnown(group, known -> ifActive(group, known, next));
    }

    public CompletionStage<Answer> change(
            String group, UnaryOperator<GroupDefinition> change, String done, Operator by) {
        return wish(group, new OperatorRequest.Change(change, done, by), GroupAccess::unseen);
    }

    /**
     * Runs {@code next} if the change is valid, can be made here now, and every member has its prerequisites.
     *
     * @param next receives the definition before the change
     */
    public CompletionStage<Answer> ifPossible(
            String group,
            UnaryOperator<GroupDefinition> change,
            Function<GroupDefinition, CompletionStage<Answer>> next) {
        return ifActive(group, s -> {
            GroupDefinition now = s.state().definition().orElseThrow();
            GroupDefinition then;
            try {
                then = change.apply(now);
            } catch (IllegalArgumentException e) {
                return CompletableFuture.completedFuture(Answer.invalid(e));
            }
            return prerequisites.guard(now, then, () -> next.apply(now));
        });
    }

    public static void unseen(Progress news) {
        // The caller does not show progress.
    }

    public CompletionStage<Answer> wish(String group, OperatorRequest wish, Consumer<Progress> progress) {
        return names().thenCompose(known -> {
            boolean creates = wish instanceof OperatorRequest.Create || wish instanceof OperatorRequest.Restore;
            if (!creates && !known.contains(group)) {
                return CompletableFuture.completedFuture(unknown(group, known));
            }
            Optional<Answer> refused = wish instanceof OperatorRequest.ShowPlan ? Optional.empty() : unstorable();
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(refused.get());
            }
            return this.<Answer>ask(group, reply -> new GroupMember.Wanted(wish, reply, progress))
                    .thenApply(answer -> withEstimate(answer, group, wish));
        });
    }

    /** If the answer is a plan, takes its duration from earlier runs. */
    private Answer withEstimate(Answer answer, String group, OperatorRequest wish) {
        if (!(answer.body().orElse(null) instanceof Views.PlanView plan)) {
            return answer;
        }
        boolean handOver = wish instanceof OperatorRequest.ShowPlan show
                ? show.undo()
                : !(wish instanceof OperatorRequest.Failover);
        return HistoryRules.estimate(part.history().rows(), group, handOver)
                .map(time -> answer.with(new Views.PlanView(plan.plan(), plan.hash(), time.toMillis(), plan.fence())))
                .orElse(answer);
    }

    public CompletableFuture<List<String>> names() {
        CompletableFuture<List<String>> names = new CompletableFuture<>();
        part.registry().tell(new Groups.Names(names::complete));
        return names.orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    public static Answer unknown(String group, List<String> known) {
        return Answer.invalid(Invalid.notFound(
                "group",
                group,
                known.isEmpty()
                        ? "an existing group, but there are none; run: sfo group create"
                        : "one of " + String.join(", ", known)));
    }
}
