package sfo.ops.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.ops.volume.fs.FileSystemGrowth;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.repair.Replica;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * Grows the volumes of a Linux host. Until a volume's growth is finished, a file records the size that was prepared.
 */
final class VolumeGrowth implements Growth {
    private final Path directory;
    private final QemuMirror builtIn;
    private final BiFunction<String, Volume, DeviceGrowth> devices;
    private final FileSystemGrowth fileSystems;
    private final Map<Path, String> failures = new ConcurrentHashMap<>();

    VolumeGrowth(
            Path directory,
            QemuMirror builtIn,
            BiFunction<String, Volume, DeviceGrowth> devices,
            FileSystemGrowth fileSystems) {
        this.directory = directory;
        this.builtIn = builtIn;
        this.devices = devices;
        this.fileSystems = fileSystems;
    }

    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        devices.apply(group, volume).check(group, volume, call);
        fileSystems.check(group, volume);
    }

    @Override
    public void prepare(String group, Volume volume, Call call) throws HostException {
        devices.apply(group, volume).prepare(group, volume, prepared(group, volume), call);
        Path file = file(group, volume);
        try {
            Durable.write(file, Long.toString(volume.bytes()).getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    @Override
    public boolean isPending(String group, Volume volume) throws HostException {
        long prepared = prepared(group, volume);
        return prepared > 0 && prepared <= volume.bytes();
    }

    @Override
    public void finish(String group, Volume volume, Replica replica, Call call) throws HostException {
        try {
            devices.apply(group, volume).resize(group, volume, replica, call);
            fileSystems.grow(group, volume, call);
            forget(group, volume);
        } catch (HostException e) {
            failures.put(file(group, volume), String.valueOf(e.getMessage()));
            throw e;
        }
    }

    @Override
    public Target reopen(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        return builtIn.reopen(group, volume, claim, link, call);
    }

    @Override
    public Optional<String> failure(String group, Volume volume) {
        return Optional.ofNullable(failures.get(file(group, volume)));
    }

    List<Reason> findings(String group, Volume volume) {
        return failure(group, volume).stream()
                .map(why -> ReasonCode.GROWTH_UNFINISHED.warns(
                        "volume " + volume.name() + " has not finished growing: " + why,
                        "fix the cause; the agent retries by itself"))
                .toList();
    }

    void forget(String group, Volume volume) throws HostException {
        Path file = file(group, volume);
        try {
            Durable.delete(file);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
        failures.remove(file);
    }

    private long prepared(String group, Volume volume) throws HostException {
        Path file = file(group, volume);
        try {
            return Long.parseLong(Files.readString(file).strip());
        } catch (NoSuchFileException none) {
            return 0;
        } catch (IOException | NumberFormatException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage() + "; remove the file", e);
        }
    }

    private Path file(String group, Volume volume) {
        return directory.resolve(group).resolve(volume.name());
    }
}
