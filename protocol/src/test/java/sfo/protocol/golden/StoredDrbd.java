package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;
import sfo.testing.Make;

/** Sample events and messages for managed DRBD volumes, keyed by golden file name. */
final class StoredDrbd {
    private static final Volume VOLUME = Stored.GROUP
            .volumes()
            .get(0)
            .on(Map.of("a", "drbd:sfo-files.tank", "b", "drbd:sfo-files.tank"))
            .withManagedDrbd(
                    Optional.of(new ManagedDrbd("5f0c", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdc"), false)));

    private StoredDrbd() {}

    static Map<String, Object> samples() {
        Volume encrypted = VOLUME.withManagedDrbd(
                VOLUME.managedDrbd().map(it -> new ManagedDrbd(it.id(), it.minor(), it.devices(), true)));
        Target target = new Target("tank", "10.78.0.12", 10809, "files/tank").withTunnelKey("A".repeat(43) + "=");
        return Map.of(
                "mirror-message.begins.tunnel",
                new MirrorMessage.Begins("a", "files", encrypted, Stored.CLAIM, target),
                "group-event.defined.managed-drbd",
                new GroupEvent.Defined(1, Stored.GROUP.withVolumes(List.of(VOLUME)), Stored.AT),
                "mirror-message.create-replica.managed-drbd",
                new MirrorMessage.CreateReplica(
                        "a", "files", VOLUME, Optional.of(new ManagedDrbd.Secret("ab12")), Optional.empty()),
                "mirror-message.replica-created.managed-drbd",
                new MirrorMessage.ReplicaCreated(
                        "b",
                        "files",
                        "tank",
                        Optional.empty(),
                        Optional.of(Make.survey("10.78.0.12", 1L << 30, List.of(0), List.of(7789)))));
    }
}
