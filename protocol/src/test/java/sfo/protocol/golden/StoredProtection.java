package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.LeaseExtension;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Nic;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.peer.BlockRequest;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.plan.Resource;

/**
 * Sample events and messages for spares, automatic failover, drills, units and server settings, keyed by golden file
 * name.
 */
final class StoredProtection {
    private StoredProtection() {}

    static Map<String, Object> samples() {
        GroupDefinition group = Stored.GROUP
                .withReplicas(List.of("a", "b"))
                .withAutoFailover(Optional.of(new AutoFailover(Stored.AT, Optional.of(Stored.AT), true)))
                .withDrills(Optional.of(new DrillSchedule("0 3 * * 0", "Europe/Berlin", Stored.AT)))
                .withUnits(List.of("postgresql@15-main.service"));
        ServerSettings settings = ServerSettings.DEFAULT.withRelaxed(true).withNfsLease(30);
        Map<String, Object> all = new TreeMap<>(ofTheVote());
        all.put("block-request", new BlockRequest("files", "tank", 1L << 32, 4096));
        all.put(
                "mirror-message.destroy-replica.claimed",
                new MirrorMessage.DestroyReplica(
                        "a", "files", Stored.GROUP.volumes().get(0), Optional.of(Stored.CLAIM)));
        all.put(
                "group-event.defined.client-durability",
                new GroupEvent.Defined(
                        1, Stored.GROUP.withServerSettings(settings.withDurability(Durability.CLIENT)), Stored.AT));
        all.put(
                "resource.closed-interface.nic-options",
                new Resource.ClosedInterface(
                        "g1",
                        Stored.GROUP
                                .interfaces()
                                .get(0)
                                .on(Map.of("a", Nic.parse("eth0,ipvlan"), "b", Nic.parse("eth1,spare,no-mac-test"))),
                        "a"));
        all.put(
                "group-event.defined.nfs3-locks",
                new GroupEvent.Defined(1, Stored.GROUP.withServerSettings(settings.withNfs3Locks(true)), Stored.AT));
        all.put(
                "group-event.defined.unmodified-servers",
                new GroupEvent.Defined(1, Stored.GROUP.withServerSettings(settings.withUnmodified(true)), Stored.AT));
        all.put(
                "resource.iscsi-server.unmodified",
                new Resource.IscsiServer("g1", List.of(), Map.of(), List.of(), true));
        all.putAll(Map.of(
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
                        "fencing failed",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty()),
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
                        List.of("auto-services"))));
        LeaseExtension extension = new LeaseExtension("a", "run:7");
        all.put(
                "group-event.lease-extensions",
                new GroupEvent.LeaseExtensions(
                        2, List.of(new LeaseExtension.Stored(extension, "boot-1", 9)), Stored.AT));
        all.put(
                "group-message.beat.stopping",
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
                        "",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(extension),
                        List.of(new LeaseExtension("a", "earlier:5")),
                        true,
                        Optional.empty(),
                        Optional.empty()));
        return all;
    }

    private static Map<String, Object> ofTheVote() {
        ReplicaRecord record = new ReplicaRecord(Stored.CLAIM, 2, "b", true);
        MirrorState waiting = new MirrorState(
                        "files",
                        "tank",
                        MirrorState.Role.PRIMARY,
                        Stored.CLAIM,
                        MirrorState.Sync.BLOCKED,
                        Optional.of(Stored.AT),
                        0,
                        "link-1",
                        "")
                .withHold(MirrorState.Hold.WAITING);
        return Map.of(
                "group-event.replica-recorded",
                new GroupEvent.ReplicaRecorded(2, record, false, Stored.AT),
                "group-message.beat.replicas",
                new GroupMessage.Beat(
                        "a",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        true,
                        false,
                        List.of(waiting),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        true,
                        "",
                        "",
                        Optional.of(record),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty()),
                "group-message.beat.health",
                new GroupMessage.Beat(
                        "a",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        true,
                        false,
                        List.of(waiting.withCopies(new OtherCopies(true, true, List.of("/data/tank.kept-1-a")))),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        true,
                        "",
                        "",
                        Optional.empty(),
                        Optional.of(new Health(
                                false,
                                List.of(Fault.Kind.DISK.hangs("tank", "it hangs")),
                                "to move",
                                "sfo move files --to b")),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty()),
                "group-message.propose.basis",
                new GroupMessage.Propose(
                        "b", "files", Stored.CLAIM, 3, "m7", Optional.of(GroupMessage.Propose.Basis.RECORD)),
                "group-message.acknowledge.replicas",
                new GroupMessage.Acknowledge("w", "files", Stored.CLAIM, Stored.CLAIM, Optional.of(record), ""));
    }
}
