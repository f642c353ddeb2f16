package sfo.ops.volume.qemu.commands;

import java.util.Set;
import sfo.ops.api.HostException;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.qemu.rules.StoredRecord;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;

/**
 * Has the {@link Executor} run the decisions about one volume. Stores its record, and tells those who depend on it.
 *
 * @param changed tells the agent to read the volume's state
 */
public record Records(RecordFile file, QemuObserver observer, ErrorHold errorHold, Runnable changed) {
    public interface Action<T> {
        void on(T value) throws HostException;
    }

    /** @param commands carries out each command of the decision */
    public <C> void execute(Decision<C> decision, Action<C> commands) throws HostException {
        execute(decision, this::save, commands);
    }

    /** The same for a model, which stores the records itself. */
    public static <C> void execute(Decision<C> decision, Action<MirrorRecord> store, Action<C> commands)
            throws HostException {
        var host = new Executor.Host<StoredRecord<C>, C>() {
            @Override
            public StoredRecord<C> facts() {
                return new StoredRecord<>(decision.stages().getFirst().record(), Set.of());
            }

            @Override
            public void save(MirrorRecord record) throws HostException {
                store.on(record);
            }

            @Override
            public void mark(Marker marker, boolean set) {
                throw new IllegalStateException("the built-in mirror has no marker " + marker);
            }

            @Override
            public void run(C command, StoredRecord<C> facts, MirrorRecord goal) throws HostException {
                commands.on(command);
            }
        };
        Executor.run(host, _ -> decision, host.facts());
    }

    /** Stores the record durably. Call this before making the change that it describes. */
    public void save(MirrorRecord next) throws HostException {
        MirrorRecord last = file.record().orElse(null);
        file.save(next);
        if (!next.session().equals(last == null ? "" : last.session())) {
            observer.onNewSession();
        }
        if (last == null || last.sync() != next.sync() || last.role() != next.role()) {
            changed.run();
            updateErrorHold();
        }
    }

    public void updateErrorHold() throws HostException {
        errorHold.update(file.record().filter(RoleRules::mirrorsSynchronously).isPresent(), System.nanoTime());
    }
}
