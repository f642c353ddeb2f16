package sfo.ops;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import sfo.protocol.control.Import;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;

/** Creates sample definitions, with defaults for the values that most tests do not care about. */
public final class Samples {
    public static final String GROUP = "g1";
    public static final int MIRROR_PORT = 10809;

    private Samples() {}

    public static Claim claim(long generation, String appliance) {
        byte[] name = (generation + appliance).getBytes(StandardCharsets.UTF_8);
        return new Claim(generation, appliance, UUID.nameUUIDFromBytes(name).toString());
    }

    public static Volume volume(String name, long bytes, FileSystem type) {
        return volume(name, bytes, type, Map.of());
    }

    /** A synchronous mirror that continues alone if its link breaks. */
    public static Volume volume(String name, long bytes, FileSystem type, Map<String, String> backing) {
        return new Volume(name, bytes, type, Mode.SYNCHRONOUS, LinkLoss.SOLO, MIRROR_PORT, backing);
    }

    /** A writable NFS export of volume tank, for all clients. */
    public static Share export(String name, int id, String path, Map<String, String> options) {
        return new Share(name, Share.Protocol.NFS, "tank", path, false, false, List.of(), id, options);
    }

    /** A writable SMB share of volume tank, for all clients. */
    public static Share guestShare(String name, int id, String path, Map<String, String> options) {
        return new Share(name, Share.Protocol.SMB, "tank", path, false, true, List.of(), id, options);
    }

    public static Share nfs(String name, int id, String path) {
        return export(name, id, path, Map.of("Squash", "No_Root_Squash"));
    }

    public static Share smb(String name, int id, String path) {
        return guestShare(name, id, path, Map.of());
    }

    /** Converts a share that an importer has found into a share at the given path on volume tank. */
    public static Share imported(Import.Found found, String name, int id, String path) {
        return new Share(
                name,
                found.protocol(),
                "tank",
                path,
                found.readOnly(),
                found.guest(),
                found.clients(),
                id,
                found.options());
    }

    public static GroupDefinition group(String name, Share share) {
        Nic nic = new Nic("eth0", Nic.Use.SHARED);
        FailoverInterface slot = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse("10.77.0.100/24")),
                new MacChoice(MacChoice.Kind.AUTOMATIC, Optional.empty()),
                List.of(),
                List.of(),
                Map.of("a", nic, "b", nic));
        Volume tank = new Volume(
                "tank",
                1L << 30,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
        return new GroupDefinition(name, 1, "a", List.of("a", "b"), List.of(slot), List.of(tank), List.of(share));
    }
}
