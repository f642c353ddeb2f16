package sfo.agent.operations.local;

import java.util.List;
import java.util.Optional;
import sfo.agent.group.GroupsPart;
import sfo.agent.join.JoinService;
import sfo.agent.join.Renewals;
import sfo.agent.monitor.ActionLog;
import sfo.agent.operations.AlertOperations;
import sfo.agent.operations.Operations;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.agent.operations.local.access.Discovery;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HealthChecks;
import sfo.agent.operations.local.appliance.LocalAppliance;
import sfo.agent.operations.local.appliance.LocalCertificates;
import sfo.agent.operations.local.appliance.LocalMonitoring;
import sfo.agent.operations.local.appliance.LocalPackages;
import sfo.agent.operations.local.appliance.LocalPeers;
import sfo.agent.operations.local.appliance.LocalReports;
import sfo.agent.operations.local.appliance.LocalTokens;
import sfo.agent.operations.local.appliance.ReportLists;
import sfo.agent.operations.local.backup.LocalBackups;
import sfo.agent.operations.local.backup.LocalSiteRestores;
import sfo.agent.operations.local.failover.LocalDrills;
import sfo.agent.operations.local.failover.LocalFailovers;
import sfo.agent.operations.local.failover.LocalMoves;
import sfo.agent.operations.local.group.LocalGroups;
import sfo.agent.operations.local.group.MemberChanges;
import sfo.agent.operations.local.iscsi.LocalTargets;
import sfo.agent.operations.local.service.LocalServices;
import sfo.agent.operations.local.service.LocalUnits;
import sfo.agent.operations.local.share.LocalShares;
import sfo.agent.operations.local.share.LocalUsers;
import sfo.agent.operations.local.snapshot.LocalSnapshots;
import sfo.agent.operations.local.volume.LocalGrowth;
import sfo.agent.operations.local.volume.LocalVolumes;
import sfo.agent.runtime.AgentContext;

/** Assembles the operations of a running agent. */
public final class LocalOperations {
    private LocalOperations() {}

    public static Operations of(
            AgentContext agent,
            GroupsPart part,
            Optional<JoinService> join,
            AlertOperations alerts,
            SharedSettingsOperations sharedSettings,
            ActionLog actions) {
        GroupAccess access = new GroupAccess(agent, part);
        HealthChecks health = new HealthChecks(part, access);
        Discovery discovery = new Discovery(part.runner(), access);
        LocalAppliance appliance = new LocalAppliance(agent, part, access, health, discovery);
        LocalVolumes volumes = new LocalVolumes(agent, part, access);
        LocalPeers peers = new LocalPeers(access.self(), agent.settings().peers(), agent.helloClient());
        LocalShares shares = new LocalShares(part, access, peers);
        LocalServices services = new LocalServices(part, access, appliance);
        LocalBackups backups = new LocalBackups(agent, part, access, health, shares);
        LocalFailovers failovers = new LocalFailovers(agent, part, access, health, discovery, actions);
        LocalSnapshots snapshots = new LocalSnapshots(part, access, peers);
        LocalMonitoring monitoring = new LocalMonitoring(agent, part, access, health, appliance, services, backups);
        return new Operations(
                appliance,
                new LocalGroups(part, access, new MemberChanges(access, volumes)),
                failovers,
                new LocalMoves(agent, access),
                volumes,
                new LocalGrowth(part, access, volumes.replicas),
                snapshots,
                LocalPackages.of(agent.settings(), appliance),
                peers,
                new LocalTokens(join),
                new LocalCertificates(
                        agent.settings(),
                        agent.credentials(),
                        new Renewals(agent.settings(), agent.helloClient()),
                        join),
                shares,
                new LocalUsers(part, access),
                new LocalTargets(part, access),
                services,
                new LocalUnits(access),
                new LocalDrills(part, access),
                backups,
                new LocalSiteRestores(part, access, agent.settings().data().resolve("site-restores")),
                monitoring,
                new LocalReports(
                        agent.settings(),
                        access,
                        peers,
                        monitoring,
                        services,
                        sharedSettings,
                        new ReportLists(
                                access.self(),
                                failovers,
                                snapshots,
                                () -> List.of(
                                        snapshots.requests(),
                                        actions.changes(),
                                        part.history().revision()))),
                alerts,
                sharedSettings,
                agent.settings());
    }
}
