package sfo.ops.volume.engine;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.state.Claims;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * The {@link Mirror} of an engine. It assembles the objects of each volume when they are first needed.
 *
 * @param <P> the objects that answer the requests about one volume
 */
public abstract class EngineMirror<P extends EngineMirror.Lockable> implements Mirror {
    public interface Lockable {
        VolumeLock lock();
    }

    protected interface Work<P> {
        void on(P parts) throws HostException;
    }

    protected interface Query<P, T> {
        T of(P parts) throws HostException;
    }

    /** By "GROUP/VOLUME". */
    protected final Map<String, P> volumes = new ConcurrentHashMap<>();

    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();

    /** Each object gets only objects that were made before it. */
    protected abstract P assemble(String group, String volume);

    protected final P of(String group, String volume) {
        return volumes.computeIfAbsent(group + "/" + volume, _ -> assemble(group, volume));
    }

    protected final P of(String group, Volume volume) {
        return of(group, volume.name());
    }

    protected final void locked(String group, Volume volume, Work<P> work) throws HostException {
        P parts = of(group, volume);
        parts.lock().run(() -> work.on(parts));
    }

    protected final <T> T ask(String group, String volume, Query<P, T> query) throws HostException {
        P parts = of(group, volume);
        return parts.lock().get(() -> query.of(parts));
    }

    @Override
    public final void watch(BiConsumer<String, String> listener) {
        listeners.add(listener);
    }

    /** Tells the listeners that the volume's state may have changed. */
    protected final void announce(String group, String volume) {
        listeners.forEach(listener -> listener.accept(group, volume));
    }

    /** Promotes and demotes one volume. It is called with the volume locked. */
    public interface Promoter {
        /** The facts of a primary are those of {@link #primary}. */
        Facts inspect(Volume volume, Call call) throws HostException;

        /** Notes that a promotion is about to be requested. Unlike the other methods, it is called without the lock. */
        default void expect() {}

        void apply(PrimaryVolume resource, Call call) throws HostException;

        void revert(Volume volume, Facts before, Call call) throws HostException;

        static Facts primary(Claim claim, boolean serving) {
            return Facts.of("role", "primary", "claim", Json.text(claim), "serving", serving ? "yes" : "no");
        }
    }

    /** The adapter for {@link #primary}. */
    protected final Adapter<PrimaryVolume> promoting(Supplier<List<Lack>> needs, Function<P, Promoter> promoter) {
        return new Adapter<>() {
            @Override
            public Class<PrimaryVolume> kind() {
                return PrimaryVolume.class;
            }

            @Override
            public List<Lack> lacks() {
                return needs.get();
            }

            @Override
            public boolean holds(PrimaryVolume resource, Facts facts) {
                return facts.get("role").equals("primary")
                        && facts.get("serving").equals("yes")
                        && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
            }

            @Override
            public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
                Volume volume = resource.volume();
                return ask(
                        resource.group(),
                        volume.name(),
                        parts -> promoter.apply(parts).inspect(volume, call));
            }

            @Override
            public void warmUp(PrimaryVolume resource) {
                promoter.apply(of(resource.group(), resource.volume())).expect();
            }

            @Override
            public void apply(PrimaryVolume resource, Call call) throws HostException {
                locked(
                        resource.group(),
                        resource.volume(),
                        parts -> promoter.apply(parts).apply(resource, call));
            }

            @Override
            public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
                Volume volume = resource.volume();
                locked(resource.group(), volume, parts -> promoter.apply(parts).revert(volume, before, call));
            }
        };
    }
}
