package sfo.ops.volume.qemu;

import sfo.ops.api.HostException;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.state.RecordFile;
import sfo.testing.Internals;

/** The objects that the mirror has assembled for one volume. */
final class VolumeParts {
    private final Object parts;
    final VolumeLock lock;
    final RecordFile file;
    final CoreDaemon core;
    final FrontEnd front;
    final MirrorJobs jobs;
    final ErrorHold errorHold;
    final BackingProtection protection;
    final QemuHost host;

    VolumeParts(QemuMirror mirror, String group, String volume) {
        parts = Internals.volume(mirror, group, volume);
        lock = find(VolumeLock.class);
        file = find(RecordFile.class);
        core = find(CoreDaemon.class);
        front = find(FrontEnd.class);
        jobs = find(MirrorJobs.class);
        errorHold = find(ErrorHold.class);
        protection = find(BackingProtection.class);
        host = find(QemuHost.class);
    }

    <T> T find(Class<T> type) {
        return Internals.of(parts, type);
    }

    interface Work {
        void on(VolumeParts parts) throws HostException;
    }

    static void locked(QemuMirror mirror, String group, String volume, Work work) throws HostException {
        VolumeParts parts = new VolumeParts(mirror, group, volume);
        parts.lock.run(() -> work.on(parts));
    }
}
