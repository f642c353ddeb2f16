package sfo.agent.operations.local.appliance;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import sfo.agent.operations.ReportOperations;
import sfo.agent.operations.ServiceOperations;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.group.GroupViews;
import sfo.config.load.Settings;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.MemberReport;

/** Makes this appliance's {@link MemberReport}, and fetches those of its peers. */
public record LocalReports(
        Settings settings,
        GroupAccess access,
        LocalPeers peers,
        LocalMonitoring monitoring,
        ServiceOperations services,
        SharedSettingsOperations shared,
        ReportLists lists)
        implements ReportOperations {
    @Override
    public List<String> members() {
        return Stream.concat(
                        settings.witness() ? Stream.empty() : Stream.of(access.self()),
                        settings.peers().stream()
                                .filter(peer -> !peer.witness())
                                .map(Settings.Peer::appliance))
                .toList();
    }

    @Override
    public CompletionStage<MemberReport> ask(String member, MemberReport.Request request) {
        return member.equals(access.self())
                ? answer(member, request)
                : peers.post(member, MemberReport.PATH, request, MemberReport.class);
    }

    @Override
    public CompletionStage<MemberReport> answer(String caller, MemberReport.Request request) {
        return access.snapshots().thenCompose(all -> {
            List<GroupViews.Known> groups = all.stream()
                    .filter(known -> !known.state().destroyed())
                    .filter(known -> known.state()
                            .definition()
                            .filter(group ->
                                    group.hasVoter(caller) && group.members().contains(access.self()))
                            .isPresent())
                    .toList();
            CompletableFuture<List<MemberReport.Reading>> readings = Stages.present(groups.stream()
                    .flatMap(known -> monitoring
                            .usage(known)
                            .map(probe -> probe.thenApply(usage -> usage.map(found -> reading(known, found))))));
            List<String> names = ReportLists.names(groups);
            return services.listServices()
                    .thenApply(jobs -> jobs.stream()
                            .filter(job -> names.contains(job.group()))
                            .toList())
                    .thenCompose(jobs -> readings.thenCombine(
                            lists.ifChanged(caller, request.revision(), groups, jobs),
                            (volumes, changed) -> new MemberReport(url(), volumes, jobs, changed)));
        });
    }

    private static MemberReport.Reading reading(GroupViews.Known known, Observation.VolumeUsage usage) {
        return new MemberReport.Reading(
                usage.group(),
                usage.volume(),
                known.state().claim().generation(),
                usage.usedBytes(),
                usage.totalBytes(),
                usage.counters(),
                known.mirrors().stream()
                        .filter(mirror -> mirror.volume().equals(usage.volume()))
                        .findFirst()
                        .flatMap(MirrorState::resync));
    }

    private String url() {
        return settings.monitoring()
                .http()
                .filter(http -> shared.dashboardUrl().isEmpty()
                        && !http.listen().getAddress().isLoopbackAddress())
                .map(http -> {
                    String address = http.listen().getAddress().isAnyLocalAddress()
                            ? settings.endpoint().host()
                            : http.listen().getHostString();
                    return "https://"
                            + Endpoints.of(
                                    http.names().stream().findFirst().orElse(address),
                                    http.listen().getPort()) + "/";
                })
                .orElseGet(shared::dashboardUrl);
    }
}
