package sfo.ops.volume.drbd.provisioning;

import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.fs.FileSystemExtent;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** This appliance's part in planning a resource. */
public record DrbdSurvey(Exec exec, DrbdFiles files, Check conversion) implements DrbdProvider {
    public interface Check {
        void of(String group, Volume volume, Call call) throws HostException;
    }

    @Override
    public ManagedDrbd.Survey survey(String device, Call call) throws HostException {
        if (!Drbdadm.lacks().isEmpty()) {
            throw new HostException("the DRBD module or drbd-utils is missing; for details, run: sfo plugin list");
        }
        DrbdUsage usage = DrbdUsage.read(exec, "", call);
        usage.minors().addAll(DrbdUsage.activeMinors());
        usage.ports().addAll(DrbdUsage.listeningPorts());
        usage.ports().addAll(DrbdUsage.udpPorts());
        return new ManagedDrbd.Survey(
                files.addresses().get().getOrDefault(files.self(), ""),
                DrbdLayer.size(Path.of(device)),
                List.copyOf(usage.minors()),
                List.copyOf(usage.ports()),
                FileSystemExtent.of(Path.of(device)).orElse(0),
                files.encrypts(),
                DrbdProvisioning.sectorBytes(exec, Path.of(device), call),
                DrbdTunnel.lack());
    }

    @Override
    public ManagedDrbd.Secret secret(String group, Volume volume) throws HostException {
        if (DrbdProvisioning.recorded(
                        new RecordFile(group, volume.name(), files.data().resolve(group)))
                .filter(known -> DrbdProvisioning.id(known).equals(DrbdProvisioning.id(volume)))
                .isEmpty()) {
            files.generateSecret(group, volume);
        }
        return files.secret(group, volume);
    }

    @Override
    public void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException {
        files.storeSecret(group, volume, secret);
    }

    @Override
    public void checkConvertible(String group, Volume volume, Call call) throws HostException {
        conversion.of(group, volume, call);
    }
}
