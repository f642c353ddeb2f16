package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.DiskIdFile;
import sfo.protocol.model.Volume;

/**
 * Guards the backing device of a DRBD resource. DRBD itself attaches any disk that has valid metadata, including
 * another resource's, and any disk at all if the metadata is external.
 */
final class DrbdDisk {
    private final Exec exec;
    private final DiskIdFile file;
    private final String group;
    private final Function<Volume, Optional<Path>> managed;

    /** @param managed the backing device of a managed volume */
    DrbdDisk(Exec exec, DiskIdFile file, String group, Function<Volume, Optional<Path>> managed) {
        this.managed = managed;
        this.exec = exec;
        this.file = file;
        this.group = group;
    }

    /** Records the identity if there is none. Call only while the disk is known to hold the volume. */
    void learn(Volume volume, Call call) throws HostException {
        if (file.read().isEmpty()) {
            DiskContent found = DiskContent.read(exec, device(volume, call), volume, call);
            if (found.suits(group, volume) && !found.uuid().isEmpty()) {
                file.write(new DiskIdFile.Id(found.uuid(), ""));
            }
        }
    }

    void requireSame(Volume volume, Call call) throws HostException {
        Optional<DiskIdFile.Id> expected = file.read();
        if (expected.isEmpty()) {
            return;
        }
        Path device = device(volume, call);
        DiskContent found = DiskContent.read(exec, device, volume, call);
        if (!found.uuid().equals(expected.get().uuid())) {
            String resource = DrbdVolume.resource(volume);
            String remedy = volume.managedDrbd().isPresent()
                    ? ""
                    : ". Run drbdadm down " + resource
                            + " and put the right disk's /dev/disk/by-id path in the resource's configuration. If the disk"
                            + " was replaced on purpose, run: drbdadm create-md " + resource + " && rm " + file.path();
            throw new HostException(device + " is not the disk of volume " + group + "/" + volume.name() + ": found "
                    + found.describe() + ", expected UUID " + expected.get().uuid() + remedy);
        }
    }

    /** Whether {@code device} has the recorded identity, or none is recorded. */
    boolean isSame(Path device, Volume volume, Call call) throws HostException {
        Optional<DiskIdFile.Id> expected = file.read();
        return expected.isEmpty()
                || DiskContent.read(exec, device, volume, call)
                        .uuid()
                        .equals(expected.get().uuid());
    }

    /** Refuses a disk with data that the first synchronisation would overwrite. */
    void requireBlank(Volume volume, Call call) throws HostException {
        Path device = device(volume, call);
        DiskContent found = DiskContent.read(exec, device, volume, call);
        if (!found.isBlank()) {
            String resource = DrbdVolume.resource(volume);
            throw new HostException(device + " holds " + found.describe() + ", and DRBD resource " + resource
                    + " is Inconsistent there, so connecting would overwrite it. To allow that, run on that appliance:"
                    + " drbdadm adjust " + resource);
        }
    }

    void forget() throws HostException {
        file.delete();
    }

    Path device(Volume volume, Call call) throws HostException {
        Optional<Path> backing = managed.apply(volume);
        if (backing.isPresent()) {
            return backing.get();
        }
        String path = DrbdVolume.admin(exec, volume, call, "sh-ll-dev");
        if (!path.matches("/\\p{Print}+")) {
            throw new HostException(
                    "drbdadm sh-ll-dev printed \"" + path + "\"; expected the path of one backing device");
        }
        return Path.of(path);
    }
}
