package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Resource;

/** Samples of what spares, automatic failover, drills, units and server settings store and send, by the name of their golden file. */
final class StoredProtection {
    private StoredProtection() {}

    static Map<String, Object> samples() {
        GroupDefinition group = Stored.GROUP
                .withReplicas(List.of("a", "b"))
                .withAutoFailover(Optional.of(new AutoFailover(Stored.AT, Optional.of(Stored.AT), true)))
                .withDrills(Optional.of(new DrillSchedule("0 3 * * 0", "Europe/Berlin", Stored.AT)))
                .withUnits(List.of("postgresql@15-main.service"));
        ServerSettings settings = new ServerSettings(true, 30);
        return Map.of(
                "group-event.defined.protected",
                new GroupEvent.Defined(1, group, Stored.AT),
                "group-event.defined.server-settings",
                new GroupEvent.Defined(1, Stored.GROUP.withServerSettings(settings), Stored.AT),
                "resource.smb-server.settings",
                new Resource.SmbServer(
                        "files",
                        List.of(),
                        Map.of(),
                        "/srv/.sfo",
                        Optional.empty(),
                        Optional.of(settings),
                        List.of("docs")),
                "resource.nfs-server.settings",
                new Resource.NfsServer(
                        "files", List.of(), Map.of(), "/srv/.sfo", false, Optional.of(settings), List.of("home")),
                "group-event.auto-failover-stopped",
                new GroupEvent.AutoFailoverStopped(2, "fencing failed", Stored.AT, Stored.AT),
                "group-message.beat.auto-stopped",
                new GroupMessage.Beat(
                        "b",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        false,
                        true,
                        List.of(),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        false,
                        "",
                        "fencing failed"),
                "group-message.forward.replica",
                new GroupMessage.Forward(
                        "b",
                        "files",
                        "r1",
                        Stored.CLAIM,
                        "m7",
                        new Requests.Planned("files", Requests.Planned.Kind.REPLICA_OVERWRITE, "c", false),
                        new Requests.Operator(0, "root", "")),
                "drill",
                new Drill(
                        "files",
                        "b",
                        Drill.Outcome.FAILED,
                        Stored.AT,
                        900,
                        List.of(new Drill.Check("Start 1 SMB share", Drill.Outcome.FAILED, 120, "smbd exited")),
                        List.of("auto-services")));
    }
}
