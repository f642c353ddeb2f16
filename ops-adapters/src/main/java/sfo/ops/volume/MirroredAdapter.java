package sfo.ops.volume;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Poll;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MirroredVolume;

/**
 * Starts mirroring a primary volume to a target with identical content, during a switchover.
 *
 * @param now looks up the target that a volume is currently replicated to, if any
 * @param byItself whether the kernel connects primary and replica asynchronously and keeps them connected, so that the
 *     former primary becomes the replica
 */
public record MirroredAdapter(Mirror mirror, Now now, Supplier<List<Lack>> needs, boolean byItself)
        implements Adapter<MirroredVolume> {
    private static final Poll POLL = Poll.every(Duration.ofMillis(2));

    @FunctionalInterface
    public interface Now {
        Optional<Target> to(String group, Volume volume, Call call) throws HostException;
    }

    @Override
    public Class<MirroredVolume> kind() {
        return MirroredVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.get();
    }

    @Override
    public Facts inspect(MirroredVolume resource, Call call) throws HostException {
        return now.to(resource.group(), resource.volume(), call)
                .map(target -> Facts.of("mirrors-to", target.export()))
                .orElse(Facts.NOTHING);
    }

    @Override
    public boolean holds(MirroredVolume resource, Facts facts) {
        return facts.get("mirrors-to").equals(resource.target().export());
    }

    @Override
    public void apply(MirroredVolume resource, Call call) throws HostException {
        mirror.connect(
                resource.group(),
                resource.volume(),
                resource.claim(),
                resource.target(),
                true,
                Mirror.OtherSide.EQUAL,
                call);
        String what = "the mirror of " + resource.volume().name() + " to "
                + resource.target().host();
        while (!holds(resource, inspect(resource, call))) {
            call.check("starting " + what);
            if (!byItself
                    && mirror.state(resource.group(), resource.volume(), call).sync() == Sync.SOLO) {
                throw new HostException(what + " failed immediately after starting");
            }
            POLL.pause();
        }
    }

    @Override
    public void revert(MirroredVolume resource, Facts before, Call call) throws HostException {
        if (before.isNothing() && !byItself) {
            mirror.disconnectUnused(resource.group(), resource.volume(), call);
        }
    }
}
