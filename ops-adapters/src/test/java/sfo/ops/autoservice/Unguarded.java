package sfo.ops.autoservice;

import java.io.IOException;
import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.snapshot.VolumeGuard;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.model.AutoService;

/** Lets jobs run at once, on a volume on which nothing is ever restored. */
public record Unguarded(Place place) implements VolumeGuard {
    public static VolumeServices services(Path run, Exec exec, Place place) {
        return new VolumeServices(run, exec, place, new Unguarded(place));
    }

    @Override
    public <T> T exclusively(String group, AutoService service, Call call, Work<T> work) throws HostException {
        return work.run();
    }

    @Override
    public <T> T confined(String group, String volume, Call call, InView<T> work) throws IOException, HostException {
        return work.on(new Tree(place.root(group, volume)));
    }

    @Override
    public <T> T syncing(String group, AutoService service, Call call, Sync<T> sync) throws HostException {
        return sync.run(() -> {});
    }

    @Override
    public void awaitSync(String group, String volume, Call call) {}

    @Override
    public boolean isInUse(String group, String volume, String snapshot) {
        return false;
    }
}
