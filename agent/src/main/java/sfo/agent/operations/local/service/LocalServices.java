package sfo.agent.operations.local.service;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import sfo.agent.group.Groups;
import sfo.agent.group.GroupsPart;
import sfo.agent.group.Services;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.ServiceOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HostAction;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.offsite.CopyAdvice;
import sfo.agent.rules.service.SnapshotCosts;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;

/** Changes a group's jobs, and reports their runs on the active appliance. */
public record LocalServices(GroupsPart part, GroupAccess access, ApplianceOperations appliance)
        implements ServiceOperations {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration LIMIT = Duration.ofSeconds(20);

    @Override
    public CompletionStage<Answer> createService(Requests.NewService n, Operator by) {
        String group = n.group();
        AutoService service = n.service();
        UnaryOperator<GroupDefinition> change =
                d -> AutoRules.with(n.replaces() ? AutoRules.without(d, service.name()) : d, service);
        String done = "job " + service.name() + " is scheduled; see: sfo job show " + group + " " + service.name();
        return access.ifPossible(
                group,
                change,
                now -> refusal(group, service)
                        .thenCompose(refusal -> refusal.isPresent()
                                ? CompletableFuture.completedFuture(refusal.get())
                                : ifAccessible(now, service, () -> access.change(group, change, done, by))
                                        .thenCompose(answer -> answer.exit() == ExitCode.DONE
                                                        && service.kind() == AutoService.Kind.SNAP
                                                ? withCosts(answer, new SnapshotCosts(change.apply(now), service))
                                                : CompletableFuture.completedFuture(answer))));
    }

    /** Creates the service unless a member cannot reach its remote destination. */
    private CompletionStage<Answer> ifAccessible(
            GroupDefinition group, AutoService service, Supplier<CompletionStage<Answer>> create) {
        if (service.destination().isEmpty()) {
            return create.get();
        }
        return access.prerequisites
                .reachable(group.members())
                .thenCompose(members ->
                        access.survey(members, false, Optional.of(group.withServices(List.of(service))), true))
                .thenApply(surveys -> CopyAdvice.access(group, service, access.self(), surveys))
                .thenCompose(found -> found.stream().anyMatch(reason -> reason.weight() == Reason.Weight.BLOCKS)
                        ? CompletableFuture.completedFuture(Answer.refused(
                                "Every member needs access to " + service.destination() + ". No changes were made.",
                                found))
                        : create.get().thenApply(answer -> answer.besides(found)));
    }

    private CompletionStage<Answer> withCosts(Answer created, SnapshotCosts costs) {

        return access.survey(costs.group().members(), true, Optional.of(costs.group()))
                .thenApply(surveys -> surveys.stream()
                        .collect(Collectors.toMap(Views.SurveyView::appliance, Views.SurveyView::imageSpace)))
                .thenCompose(spaces -> part.runner()
                        .blocking(() -> created.withText(created.text() + "\n" + costs.describe(spaces))
                                .besides(costs.warnings(spaces))));
    }

    /** Why the service cannot run on this appliance. */
    private CompletionStage<Optional<Answer>> refusal(String group, AutoService service) {
        return part.runner().blocking(() -> {
            try {
                part.host().serviceRuns().check(group, service, Call.within(LIMIT));
                return Optional.empty();
            } catch (HostException e) {
                return Optional.of(Answer.refused(
                        "no changes were made: " + e.getMessage() + "; then run the command again", List.of()));
            }
        });
    }

    @Override
    public CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Operator by) {
        Instant now = Instant.now();
        String what = "job " + name;
        return switch (verb) {
            case ENABLE -> access.change(group, d -> AutoRules.enabled(d, name, true, now), what + " is enabled", by);
            case DISABLE ->
                access.change(group, d -> AutoRules.enabled(d, name, false, now), what + " is disabled", by);
            case DESTROY ->
                access.change(
                        group,
                        d -> AutoRules.without(d, name),
                        what + " was removed; the snapshots and copies it created were not deleted",
                        by);
        };
    }

    @Override
    public CompletionStage<Answer> changeService(
            String group, UnaryOperator<GroupDefinition> change, String done, Operator by) {
        return access.ifPossible(group, change, now -> access.change(group, change, done, by));
    }

    /** Runs the service even if it is disabled. */
    @Override
    public CompletionStage<Answer> runService(String group, String name, Operator by, Consumer<Progress> progress) {
        return access.ifActive(group, s -> {
            try {
                AutoRules.need(s.state().definition().orElseThrow(), name);
            } catch (Invalid e) {
                return CompletableFuture.completedFuture(Answer.invalid(e));
            }
            CompletableFuture<Answer> reply = new CompletableFuture<>();
            Consumer<String> running =
                    detail -> progress.accept(new Progress(name, "job", "Run job " + name, "running", 0, detail));
            part.registry().tell(new Groups.ToServices(new Services.RunNow(group, name, running, reply)));
            return reply;
        });
    }

    @Override
    public CompletionStage<Answer> adoptDestination(String group, String name, boolean acceptLoss, Operator by) {
        return HostAction.run(part, access, group, by, definition -> {
            AutoService service = AutoRules.need(definition, name);
            if (service.destination().isEmpty()) {
                throw new Invalid("job", service.name(), "a --sync or --tier job; others have no destination");
            }
            return part.host()
                    .serviceRuns()
                    .adoptDestination(group, service, acceptLoss, Call.within(Duration.ofHours(24)));
        });
    }

    /** The services that this appliance runs. */
    public static CompletionStage<Services.Shown> shown(GroupsPart part) {
        CompletableFuture<Services.Shown> reply = new CompletableFuture<>();
        part.registry().tell(new Groups.ToServices(new Services.Show(reply)));
        return reply.completeOnTimeout(Services.Shown.NOTHING, QUERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletionStage<List<Views.ServiceView>> listServices() {
        return appliance.status().thenCombine(shown(part), (status, shown) -> {
            List<Views.ServiceView> all = new ArrayList<>();
            for (Views.GroupView group : status.groups()) {
                String name = group.definition().name();
                for (AutoService service : group.definition().services()) {
                    all.add(shown.services().stream()
                            .filter(v -> v.group().equals(name) && v.service().equals(service))
                            .findFirst()
                            .orElseGet(() -> AutoRules.unknown(name, service, Views.ServiceState.ELSEWHERE)));
                }
            }
            return all;
        });
    }
}
