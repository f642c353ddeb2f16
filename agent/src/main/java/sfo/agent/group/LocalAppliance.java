package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.StatusReply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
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
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.agent.operations.ApplianceOperations;

/** Reports the state of this appliance, its peers and its groups. */
final class LocalAppliance implements ApplianceOperations {


private final AgentContext agent;
private final GroupsPart part;
private final GroupAccess access;
private final HealthChecks health;
private final Discovery discovery;

LocalAppliance(AgentContext agent, GroupsPart part, GroupAccess access, HealthChecks health, Discovery discovery) {
this.agent = agent;
this.part = part;
this.access = access;
this.health = health;
this.discovery = discovery;
}


    @Override
    public CompletionStage<Views.StatusView> status() {
        CompletionStage<Services.Shown> services = LocalServices.shown(part);
        return access.snapshots()
                .thenCompose(snapshots -> {
                    CompletionStage<Around> around = discovery.served(snapshots).thenCombine(services, Around::new);
                    List<CompletableFuture<Views.GroupView>> groups = snapshots.stream()
                            .filter(s -> s.state().definition().stream().anyMatch(d -> d.hasVoter(access.self()))
                                    && !s.state().destroyed())
                            .map(s ->
                                    health.unusable(s).thenCombine(around, (unusable, rest) -> view(s, unusable, rest)))
                            .toList();
                    return CompletableFuture.allOf(groups.toArray(CompletableFuture[]::new))
                            .thenApply(done ->
                                    groups.stream().map(CompletableFuture::join).toList());
                })
                .thenCombine(
                        access.members(),
                        (groups, members) ->
                                new Views.StatusView(access.self(), agent.version(), agent.bootIdentity(), members, groups));
    }

    /** @param found by group, what its patterns match and what stays behind */
    private record Around(Map<String, List<Reason>> found, Services.Shown services) {}

    private Views.GroupView view(GroupViews.Known s, List<Reason> unusable, Around around) {
        String name = s.state().definition().orElseThrow().name();
        List<Reason> faults = Stream.of(
                        access.diskFault(), unusable, around.services().wrong().getOrDefault(name, List.of()))
                .flatMap(List::stream)
                .toList();
        return GroupViews.view(s, access.self(), faults, around.found().getOrDefault(name, List.of()));
    }

    @Override
    public List<String> appliances() {
        return Stream.concat(
                        Stream.of(access.self()).filter(self -> !agent.settings().witness()),
                        agent.settings().servers().stream().map(Settings.Peer::appliance))
                .toList();
    }

    @Override
    public List<String> witnesses() {
        return agent.settings().peers().stream()
                .filter(Settings.Peer::witness)
                .map(Settings.Peer::appliance)
                .toList();
    }

    @Override
    public List<Views.PluginView> plugins() {
        return part.host().plugins().parallelStream()
                .map(plugin -> plugin.in(part.host().version(plugin)))
                .toList();
    }


    @Override
    public CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage) {
        return access.survey(appliances, storage, Optional.empty());
    }}
