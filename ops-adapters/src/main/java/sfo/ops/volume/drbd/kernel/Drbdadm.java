package sfo.ops.volume.drbd.kernel;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.Tools;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.Evidence;
import sfo.protocol.model.Volume;

/** Runs the tools of drbd-utils for one volume, and remembers the last status that they reported. */
public final class Drbdadm {
    /** The interval between attempts to reattach a failed disk. */
    private static final Duration REATTACH = Duration.ofMinutes(1);

    private final Exec exec;
    private final Path driver;
    private final AtomicLong calls = new AtomicLong();

    private volatile Optional<DrbdStatus> reported = Optional.empty();
    private long attachedAt = System.nanoTime();
    private volatile long connectedAt = System.nanoTime();

    public Drbdadm(Exec exec, Path driver) {
        this.exec = exec;
        this.driver = driver;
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

    /** Like {@link #run}, for a command that changes nothing. */
    public String query(Volume volume, Call call, String... arguments) throws HostException {
        return run(volume, call, arguments);
    }

    /** Runs drbdadm on the connection to the other appliance only. A tiebreaker must stay connected to keep quorum. */
    public String onReplica(Volume volume, Call call, String... arguments) throws HostException {
        return need(command(arguments, replica(volume, call)), call);
    }

    /** The resource, or its connection to the other appliance, as arguments of drbdadm. */
    private List<String> replica(Volume volume, Call call) throws HostException {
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

    /** Stops the resource, whatever its file says. */
    public void down(Volume volume, Call call) throws HostException {
        need(List.of("drbdsetup", "down", resource(volume)), call);
    }

    public DrbdSettings configured(Volume volume, Call call) throws HostException {
        return DrbdSettings.configured(query(volume, call, "--dry-run", "up"));
    }

    public DrbdSettings running(Volume volume, Call call) throws HostException {
        return DrbdSettings.running(exec.need(call, "drbdsetup", "show", resource(volume)));
    }

    /** Empty if the resource is down. Throws if that is not known. */
    public Optional<DrbdStatus> status(Volume volume, Call call) throws HostException {
        calls.incrementAndGet();
        Optional<DrbdStatus> steady = volume.managedDrbd()
                .filter(managed -> was(last -> last.minor().equals(Integer.toString(managed.minor()))))
                .flatMap(managed -> steadyStatus(managed.minor()));
        Optional<DrbdStatus> now = steady.isPresent() ? steady : askedStatus(volume, call);
        if (now.filter(DrbdStatus::isDetached).isEmpty()) {
            attachedAt = System.nanoTime();
        }
        if (now.filter(DrbdStatus::isConnected).isPresent()) {
            connectedAt = System.nanoTime();
        }
        reported = now;
        return now;
    }

    /** The file names only minors, so use this only after drbdsetup has shown that the resource is up. */
    private Optional<DrbdStatus> steadyStatus(int minor) {
        return ProcFs.attribute(Path.of("/sys/block/drbd" + minor + "/size"))
                .flatMap(sectors -> DrbdEvents.parseSteady(ProcFs.read(driver), minor, Long.parseLong(sectors)));
    }

    private Optional<DrbdStatus> askedStatus(Volume volume, Call call) throws HostException {
        Exec.Output said = exec.run(call, "drbdsetup", "events2", "--now", "--statistics", resource(volume));
        boolean noModule = Files.notExists(driver);
        if (!said.ok() && !noModule && !said.err().contains("No such resource")) {
            throw new HostException("cannot read the status of DRBD resource " + resource(volume)
                    + ": drbdsetup exited with status " + said.exit() + ": "
                    + said.err().strip());
        }
        return said.ok() ? DrbdEvents.parse(said.out(), volume.backing().keySet()) : Optional.empty();
    }

    /** Whether the resource is up, and its current status passes the test. */
    public boolean is(Volume volume, Predicate<DrbdStatus> test, Call call) throws HostException {
        return status(volume, call).filter(test).isPresent();
    }

    /** Like {@link #is}, for the last status. */
    public boolean was(Predicate<DrbdStatus> test) {
        return reported.filter(test).isPresent();
    }

    /** Whether DRBD has recorded writes that the peer lacks, as shown by a non-zero bitmap UUID. */
    public Evidence wroteAlone(Volume volume, Call call) throws HostException {
        Exec.Output said = attempt("get-gi", replica(volume, call), call);
        List<String> bitmapUuids = said.out()
                .lines()
                .map(line -> line.split(":", -1))
                .filter(identifiers -> identifiers.length > 1)
                .map(identifiers -> identifiers[1])
                .toList();
        return !said.ok() || bitmapUuids.isEmpty()
                ? Evidence.UNKNOWN
                : Evidence.of(bitmapUuids.stream().anyMatch(uuid -> !uuid.matches("0+")));
    }

    /** Whether the kernel log shows that DRBD has ended the connection because of a split brain. Only for advice. */
    public Evidence hasDiverged(Volume volume, DrbdStatus now, Call call) {
        if (!now.isStandAlone()) {
            return Evidence.NO;
        }
        // A resource that is up has logged something, so an empty log was refused or has been overwritten.
        List<String> grep = List.of("grep", "--text", "drbd");
        return Attempt.get("read the kernel log for " + resource(volume), () -> exec.pipe(call, List.of("dmesg"), grep))
                .map(Exec.Output::out)
                .filter(log -> !log.isBlank())
                .map(log -> Evidence.of(DrbdEvents.showsSplitBrain(log, resource(volume), now.minor())))
                .orElse(Evidence.UNKNOWN);
    }

    public boolean isRetryDue() {
        return System.nanoTime() - attachedAt >= REATTACH.toNanos();
    }

    public void onRetried() {
        attachedAt = System.nanoTime();
    }

    /** The last status. It may be read without the lock. */
    public Optional<DrbdStatus> reported() {
        return reported;
    }

    public boolean wasConnectedSince(long nanos) {
        return connectedAt - nanos > 0;
    }
}
