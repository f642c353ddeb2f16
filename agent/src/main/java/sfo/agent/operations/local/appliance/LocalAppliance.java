package sfo.agent.operations.local.appliance;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.agent.group.GroupsPart;
import sfo.agent.group.Services;
import sfo.agent.membership.HelloWatch;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.local.access.Discovery;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HealthChecks;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.operations.local.service.LocalServices;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.runtime.AgentContext;
import sfo.config.load.Settings;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Views;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Reports the state of this appliance, its peers and its groups. */
public record LocalAppliance(
        AgentContext agent, GroupsPart part, GroupAccess access, HealthChecks health, Discovery discovery)
        implements ApplianceOperations {

    @Override
    public CompletionStage<Views.StatusView> status() {
        CompletionStage<Services.Shown> services = LocalServices.shown(part);
        return access.snapshots()
                .thenCompose(snapshots -> {
                    CompletionStage<Around> around = discovery.served(snapshots).thenCombine(services, Around::new);
                    return Stages.all(snapshots.stream()
                            .filter(s -> s.state().definition().stream().anyMatch(d -> d.hasVoter(access.self()))
                                    && !s.state().destroyed())
                            .map(s -> health.unusable(s)
                                    .thenCombine(health.foundations(s), Probed::new)
                                    .thenCombine(around, (probed, rest) -> view(s, probed, rest)))
                            .toList());
                })
                .thenCombine(
                        access.members(),
                        (groups, members) -> new Views.StatusView(
                                access.self(),
                                agent.version(),
                                agent.bootIdentity(),
                                members,
                                groups,
                                Optional.of(agent.settings().defaultEngine())
                                        .filter(engine -> engine != Engine.BUILTIN)));
    }

    /** @param found the storage discovery findings, by group */
    private record Around(Map<String, List<Reason>> found, Services.Shown services) {}

    private record Probed(List<Reason> unusable, List<Reason> foundations) {}

    private Views.GroupView view(GroupViews.Known s, Probed probed, Around around) {
        Predicate<Reason> degrades =
                ReasonCode.anyOf(ReasonCode.RAID_DEGRADED, ReasonCode.FLUSHES_DISABLED, ReasonCode.FILES_DAMAGED);
        String name = s.state().definition().orElseThrow().name();
        boolean standby = DrillRules.isStandby(s.state(), access.self());
        Optional<Drill> drill =
                part.host().drills().flatMap(drills -> drills.last(name)).filter(last -> standby);
        List<Reason> faults = Stream.of(
                        standby ? DrillRules.findings(s.state().definition().orElseThrow(), drill) : List.<Reason>of(),
                        access.diskFault(),
                        s.state().definition().orElseThrow().voters().stream()
                                .sorted()
                                .flatMap(voter -> agent
                                        .hellos()
                                        .latest(voter)
                                        .flatMap(HelloWatch.Sighting::hello)
                                        .flatMap(hello -> Prerequisites.tooOld(voter, hello.version()))
                                        .stream())
                                .toList(),
                        s.state().definition().orElseThrow().voters().stream()
                                .filter(agent.hellos()::isDuplicated)
                                .sorted()
                                .map(HostRules::duplicated)
                                .toList(),
                        agent.credentials().expiries().entrySet().stream()
                                .flatMap(file -> HostRules.certificate(
                                        access.self(), file.getKey().toString(), file.getValue(), Instant.now())
                                        .stream())
                                .toList(),
                        probed.unusable(),
                        probed.foundations().stream().filter(degrades).toList(),
                        around.services().wrong().getOrDefault(name, List.of()))
                .flatMap(List::stream)
                .toList();
        return GroupViews.view(
                        s,
                        access.self(),
                        faults,
                        Stream.of(
                                        agent.peerRegistry().mismatches(),
                                        around.found().getOrDefault(name, List.of()),
                                        probed.foundations().stream()
                                                .filter(degrades.negate())
                                                .toList())
                                .flatMap(List::stream)
                                .toList())
                .withDrill(drill);
    }

    @Override
    public List<String> appliances() {
        return Stream.concat(
                        Stream.of(access.self())
                                .filter(self -> !agent.settings().witness()),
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
    }
}
