package sfo.ops.volume.qemu;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.provisioning.Provisioning;
import sfo.ops.volume.qemu.rules.GrowthRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Grows a volume of the built-in mirror. Both core daemons are restarted while writes are paused. No write is acknowledged in
 * between, so the copies stay equal and need no resync.
 */
record QemuGrowth(
        VolumeLock lock,
        RecordFile file,
        CoreDaemon core,
        FrontEnd front,
        FileSystemFreeze frozen,
        QemuObserver observer,
        QemuHost host,
        Provisioning provisioning,
        QemuInspection inspection,
        QemuOperations operations)
        implements DeviceGrowth {
    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        lock.run(() -> provisioning.checkGrowth(volume, call));
    }

    @Override
    public void prepare(String group, Volume volume, long prepared, Call call) throws HostException {
        lock.run(() -> provisioning.enlarge(volume, prepared, call));
    }

    @Override
    public void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {
        lock.run(() -> resumeInterruptedPause(call));
        if (core.bytes(call) < volume.bytes()) {
            replica.confirm();
            lock.run(() -> {
                needReplicating(call);
                frozen.during(call, () -> restartBothSides(volume, replica, call));
            });
        }
        lock.run(() -> {
            needReplicating(call);
            front.resize(volume.bytes(), call);
        });
    }

    private void resumeInterruptedPause(Call call) throws HostException {
        MirrorRecord record = file.need();
        if (record.role() != Role.PRIMARY || !front.isPresent()) {
            throw new HostException("volume " + file.volume + " is not served on this appliance");
        }
        if (!operations.serves(call)) {
            Claim claim = record.claim();
            operations.apply(new PrimaryVolume(file.group, record.volume(), claim.appliance(), claim), call);
        }
    }

    private void needReplicating(Call call) throws HostException {
        inspection.examine(call);
        MirrorRecord record = file.need();
        if (record.role() != Role.PRIMARY || record.sync() != Sync.REPLICATING) {
            throw new HostException("its replica is not up to date; see: sfo volume show " + file.group);
        }
    }

    private Target restartBothSides(Volume volume, Growth.Replica replica, Call call) throws HostException {
        MirrorRecord before = file.need();
        try {
            host.execute(GrowthRules.pause(observer.facts()), call);
            needReplicating(call);
            operations.disconnect(true, call);
            host.execute(GrowthRules.restart(observer.facts(), volume, before.session()), call);
            Target target = replica.reopen(before.session());
            operations.connect(volume, before.claim(), target, true, Mirror.OtherSide.EQUAL, call);
            while (file.need().sync() == Sync.SYNCING) {
                call.check("restarting the mirror of " + file.volume);
                inspection.examine(call);
            }
            needReplicating(call);
            return target;
        } catch (HostException e) {
            // As after any link failure, wait before writing standalone, so that the standby sees this appliance alive
            // after the link has ended.
            LockSupport.parkNanos(Timings.PRIMARY_TIMEOUT.toNanos());
            host.execute(GrowthRules.fail(observer.facts()), call);
            throw e;
        } finally {
            resumeInterruptedPause(Call.within(Duration.ofSeconds(30)));
        }
    }
}
