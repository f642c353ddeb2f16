package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LunFiles;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/** The LUN files of an embedded host. They are sparse, because a full volume is not simulated. */
record EmbeddedLuns(EmbeddedHost host) implements LunFiles {
    @Override
    public boolean make(String group, Lun lun, Call call) throws HostException {
        VolumeId id = new VolumeId(group, lun.volume());
        return host.act(() -> host.world().locked(() -> {
            Path file = Volumes.inside(host.mounts().root(id), lun.path());
            if (Files.exists(file)) {
                if (Files.size(file) != lun.bytes()) {
                    throw new IOException("LUN " + lun.number() + ": " + file + " has " + Files.size(file)
                            + " bytes: expected " + lun.bytes());
                }
                return false;
            }
            host.volumes().write(id, lun.path(), lun.bytes() - 1, new byte[1], false);
            return true;
        }));
    }

    @Override
    public void grow(String group, Lun lun, Call call) throws HostException {
        VolumeId id = new VolumeId(group, lun.volume());
        host.change(() -> {
            if (Files.size(Volumes.inside(host.volumes().data(id), lun.path())) < lun.bytes()) {
                host.volumes().write(id, lun.path(), lun.bytes() - 1, new byte[1], false);
            }
        });
    }

    @Override
    public void needRoom(String group, List<Lun> luns, Call call) {
        // Sparse files always fit.
    }

    /** Only validates the file, because embedded targets have no logins. */
    @Override
    public void keepSecret(String group, IscsiTarget target, Optional<Path> secret) throws HostException {
        if (secret.isPresent()) {
            SecretFile.lines(secret.get());
        }
    }

    @Override
    public void remove(String group, Lun lun, Call call) throws HostException {
        VolumeId id = new VolumeId(group, lun.volume());
        host.change(() -> {
            for (Path side : host.volumes().sides(id, host.volumes().settle(id))) {
                Files.deleteIfExists(Volumes.inside(side, lun.path()));
            }
        });
    }

    /** @throws IOException unless the file is there and has at least the LUN's size */
    static void need(Path file, Lun lun) throws IOException {
        long bytes = Files.exists(file) ? Files.size(file) : -1;
        if (bytes < lun.bytes()) {
            throw new IOException("LUN " + lun.number() + ": " + file
                    + (bytes < 0 ? " does not exist" : " has " + bytes + " bytes: expected " + lun.bytes()));
        }
    }
}
