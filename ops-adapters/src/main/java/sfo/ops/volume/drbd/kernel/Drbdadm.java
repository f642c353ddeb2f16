package sfo.ops.volume.drbd.kernel;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.protocol.model.Volume;

/** Runs the tools of drbd-utils for one volume. */
public final class Drbdadm {

    private final Exec exec;

    private final AtomicLong calls = new AtomicLong();

    public Drbdadm(Exec exec) {
        this.exec = exec;
    }

    public static String resource(Volume volume) {
        return volume.drbd().orElseThrow(() -> new IllegalArgumentException(volume.name() + " is not on DRBD"));
    }

    public static Path managedDevice(Volume volume) {
        return Path.of("/dev/drbd" + volume.managedDrbd().orElseThrow().minor());
    }

    /** The missing prerequisites for volumes on DRBD. */
    public static List<Lack> lacks() {
        return Tools.lacks(
                Map.of("drbdadm", "drbd-utils", "drbdsetup", "drbd-utils", "modprobe", "kmod"), false, "drbd");
    }

    /** A number that grows with each command. */
    public long calls() {
        return calls.get();
    }

    /** Runs drbdadm with these arguments, followed by the resource's name. */
    public String run(Volume volume, Call call, String... arguments) throws HostException {
        return need(command(arguments, List.of(resource(volume))), call);
    }

    /** Runs drbdadm on the connection to the other appliance only. A tiebreaker must stay connected to keep quorum. */
    public String onReplica(Volume volume, Call call, String... arguments) throws HostException {
        return need(command(arguments, replica(volume, call)), call);
    }

    /** The resource, or its connection to the other appliance, as arguments of drbdadm. */
    public List<String> replica(Volume volume, Call call) throws HostException {
        return volume.managedDrbd().isPresent()
                ? List.of(resource(volume))
                : configured(volume, call).replicaConnections(volume);
    }

    /** Like {@link #run}, but leaves a failure to the caller. */
    public Exec.Output attempt(String command, List<String> subjects, Call call) throws HostException {
        calls.incrementAndGet();
        return exec.run(call, command(new String[] {command}, subjects), "");
    }

    private static List<String> command(String[] arguments, List<String> subjects) {
        return Stream.of(List.of("drbdadm"), List.of(arguments), subjects)
                .flatMap(List::stream)
                .toList();
    }

    private String need(List<String> argv, Call call) throws HostException {
        calls.incrementAndGet();
        return exec.need(call, argv, "").strip();
    }

    public Exec.Output status(Volume volume, Call call) throws HostException {
        calls.incrementAndGet();
        return exec.run(call, "drbdsetup", "events2", "--now", "--statistics", resource(volume));
    }

    /** Stops the resource, whatever its file says. */
    public void down(Volume volume, Call call) throws HostException {
        need(List.of("drbdsetup", "down", resource(volume)), call);
    }

    public DrbdSettings configured(Volume volume, Call call) throws HostException {
        return DrbdSettings.configured(run(volume, call, "--dry-run", "up"));
    }

    public DrbdSettings running(Volume volume, Call call) throws HostException {
        return DrbdSettings.running(exec.need(call, "drbdsetup", "show", resource(volume)));
    }

    /** The DRBD device by its minor number, because the named links depend on udev. */
    public Path device(Volume volume, Call call) throws HostException {
        return volume.managedDrbd().isPresent() ? managedDevice(volume) : Path.of(run(volume, call, "sh-dev"));
    }
}
