package sfo.ops.volume.disk;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.VolumeHealth;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/**
 * Extends a shared disk's health check with the errors that the kernel logs for the disk. The errors are reported until
 * the group is started again.
 */
public final class DeviceHealth implements VolumeHealth {
    private final String group;
    private final Volume volume;
    private final Path device;
    private final VolumeHealth probes;
    private final BlockErrorLog log = new BlockErrorLog();
    private volatile Optional<BlockErrorLog.Entry> first = Optional.empty();

    public DeviceHealth(Exec exec, String group, Volume volume, Path device) {
        this.group = group;
        this.volume = volume;
        this.device = device;
        this.probes = VolumeHealth.ofDevice(exec, volume, device);
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException {
        if (symptom == Symptom.UNUSED) {
            return Optional.empty();
        }
        if (first.isEmpty()) {
            first = log.read().stream()
                    .filter(entry -> entry.isOn(device, Long.MAX_VALUE))
                    .findFirst();
        }
        return probes.diagnose(symptom, call)
                .or(() -> first.map(entry -> Fault.Kind.STORAGE.fails(
                        volume.name(),
                        "disk " + device + " of volume " + volume.name() + " has failed requests: " + entry.text()
                                + "; after repairing it, run: sfo resume " + group)));
    }
}
