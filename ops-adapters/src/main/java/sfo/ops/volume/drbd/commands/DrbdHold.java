package sfo.ops.volume.drbd.commands;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.engine.VolumeLock;
import sfo.protocol.model.Volume;

/**
 * The write hold of a managed resource (ADR 0011). With {@code fencing resource-and-stonith}, the kernel freezes a
 * primary that loses its replica, until its writes are released or the replica reconnects. Fencing is enabled only
 * while the replica is connected, because DRBD would refuse to promote a disconnected resource that has it enabled.
 */
public record DrbdHold(Drbdadm drbdadm, DrbdFiles files, DrbdDisk local, DrbdLink link, HoldMemory memory) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdHold.class);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** Copies the kernel's setting to the resource file once, so that drbdadm cannot apply an outdated one from there. */
    public void readSettings(Volume volume, DrbdStatus now, Call call) throws HostException {
        if (!memory.isKnown() && now.isDetached()) {
            memory.assume(now);
        } else if (!memory.isKnown()) {
            memory.onSet(drbdadm.running(volume, call).fences());
            link.publish(volume);
        }
    }

    /** Enables the write hold if it is wanted. Call only while the replica is connected and up to date. */
    void enable(Volume volume, DrbdStatus now, Call call) throws HostException {
        readSettings(volume, now, call);
        if (memory.isWanted()) {
            arm(volume, call);
        } else {
            disable(volume, now, call);
        }
    }

    void disable(Volume volume, DrbdStatus now, Call call) throws HostException {
        readSettings(volume, now, call);
        if (!now.isDetached()) {
            set(volume, false, call);
        }
    }

    private void arm(Volume volume, Call call) throws HostException {
        if (!memory.isUnsupported() && !memory.isArmed()) {
            set(volume, true, call);
            if (!drbdadm.running(volume, call).fences()) {
                memory.onUnsupported();
                LOG.warn("DRBD ignores the fencing option of {}, so it cannot hold writes", Drbdadm.resource(volume));
                set(volume, false, call);
            }
        }
    }

    private void set(Volume volume, boolean hold, Call call) throws HostException {
        if (memory.isArmed() != hold) {
            memory.onSet(hold);
            try {
                link.publish(volume);
                drbdadm.run(
                        volume,
                        call,
                        "--",
                        "--fencing=" + (hold ? "resource-and-stonith" : "dont-care"),
                        files.isVersion9() ? "net-options" : "disk-options");
            } catch (HostException e) {
                memory.reread();
                throw e;
            }
        }
    }

    void resume(Volume volume, Call call) throws HostException {
        drbdadm.run(volume, call, "resume-io");
        memory.onFrozen(Optional.empty());
    }

    /** Suspends the resource's requests while the action runs. */
    public void whilePaused(Volume volume, Call call, VolumeLock.Action action) throws HostException {
        String resource = Drbdadm.resource(volume);
        // A freeze would wait for the replica, and resume-io for the freeze, so the pause would have no limit.
        List<String> suspend = files.freezesAtSuspension()
                ? List.of("drbdadm", "--", "--bdev-freeze=no", "suspend-io", resource)
                : List.of("drbdadm", "suspend-io", resource);
        var pause = new Suspension.Commands(suspend, List.of("drbdadm", "resume-io", resource), LONGEST_PAUSE);
        local.suspension("paused").during(pause, call, () -> {
            action.run();
            return volume;
        });
    }
}
