package sfo.agent.group;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.ServiceOperations;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.StatusReply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.agent.backup.Backups;
import sfo.agent.boot.AgentContext;
import sfo.agent.boot.Journal;
import sfo.agent.rules.DefinitionRules;
import sfo.agent.rules.GroupRules.Standing;
import sfo.agent.rules.GroupViews;
import sfo.agent.rules.Planner;
import sfo.agent.rules.RestoreRules;
import sfo.agent.rules.UndoRules;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Wish;
import sfo.config.load.Settings;
import sfo.protocol.control.Progress;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import sfo.agent.rules.AutoRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** {@code sfo auto}: definitions travel with the group; whoever holds it runs them. */
final class LocalServices implements ServiceOperations {
    private static final Duration LOOK = Duration.ofSeconds(3);
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final GroupsPart part;
    private final GroupAccess access;
private final ApplianceOperations appliance;

    LocalServices(GroupsPart part, GroupAccess access, ApplianceOperations appliance) {
        this.part = part;
        this.access = access;
this.appliance = appliance;
    }

    @Override public CompletionStage<Answer> createService(Requests.NewService n, Operator by) {
        String group = n.group();
        AutoService service = n.service();
        UnaryOperator<GroupDefinition> change = d -> AutoRules.with(d, service);
        String done =
                "auto-service " + service.name() + " is scheduled; see: sfo auto show " + group + " " + service.name();
        return access.ifPossible(
                group,
                change,
                now -> refusal(group, service)
                        .thenCompose(refusal -> refusal.isPresent()
                                ? CompletableFuture.completedFuture(refusal.get())
                                : access.change(group, change, done, by)));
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

    @Override public CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Operator by) {
        Instant now = Instant.now();
        String what = "auto-service " + name;
        return switch (verb) {
            case ENABLE ->
                access.change(group, d -> AutoRules.enabled(d, name, true, now), what + " is enabled", by);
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

    /** Whether or not it is enabled. */
    @Override public CompletionStage<Answer> runService(String group, String name, Operator by) {
        return access.snapshot(group).thenCompose(s -> {
            Optional<Answer> refused = access.notNow(group, s);
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(refused.get());
            }
            try {
                AutoRules.need(s.state().definition().orElseThrow(), name);
            } catch (Invalid e) {
                return CompletableFuture.completedFuture(Answer.of(ExitCode.USAGE, String.valueOf(e.getMessage())));
            }
            CompletableFuture<Answer> reply = new CompletableFuture<>();
            part.registry().tell(new Groups.ToServices(new Services.RunNow(group, name, reply)));
            return reply;
        });
    }

    /** What this appliance runs. */
    static CompletionStage<Services.Shown> shown(GroupsPart part) {
        CompletableFuture<Services.Shown> reply = new CompletableFuture<>();
        part.registry().tell(new Groups.ToServices(new Services.Show(reply)));
        return reply.completeOnTimeout(Services.Shown.NOTHING, LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Of all groups that are known here. */
    @Override public CompletionStage<List<Views.ServiceView>> listServices() {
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
