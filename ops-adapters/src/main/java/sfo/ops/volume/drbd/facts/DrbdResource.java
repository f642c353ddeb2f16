package sfo.ops.volume.drbd.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.kernel.DrbdKernelLog;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.Evidence;
import sfo.protocol.model.Volume;

/** Asks the kernel about one resource. */
public final class DrbdResource {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdResource.class);

    /** The interval between attempts to reattach a failed disk. */
    private static final Duration REATTACH = Duration.ofMinutes(1);

    private final Exec exec;
    private final Drbdadm drbdadm;
    private final Path driver;

    private volatile Optional<DrbdStatus> reported = Optional.empty();
    private long attachedAt = System.nanoTime();
    private volatile long connectedAt = System.nanoTime();

    public DrbdResource(Exec exec, Drbdadm drbdadm, Path driver) {
        this.exec = exec;
        this.drbdadm = drbdadm;
        this.driver = driver;
    }

    /** Empty if the resource is down. Throws if that is not known. */
    public Optional<DrbdStatus> status(Volume volume, Call call) throws HostException {

        Exec.Output said = drbdadm.status(volume, call);
        boolean noModule = Files.notExists(driver);
        if (!said.ok() && !noModule && !said.err().contains("No such resource")) {
            throw new HostException("cannot read the status of DRBD resource " + Drbdadm.resource(volume)
                    + ": drbdsetup exited with status " + said.exit() + ": "
                    + said.err().strip());
        }
        Optional<DrbdStatus> now =
                said.ok() ? DrbdEvents.parse(said.out(), volume.backing().keySet()) : Optional.empty();
        if (now.filter(DrbdStatus::isDetached).isEmpty()) {
            attachedAt = System.nanoTime();
        }
        if (now.filter(DrbdStatus::isConnected).isPresent()) {
            connectedAt = System.nanoTime();
        }
        reported = now;
        return now;
    }

    /** Whether DRBD has recorded writes that the peer lacks, as shown by a non-zero bitmap UUID. */
    public Evidence wroteAlone(Volume volume, Call call) throws HostException {
        Exec.Output said = drbdadm.attempt("get-gi", drbdadm.replica(volume, call), call);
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
        try {
            String log = exec.pipe(call, List.of("dmesg"), List.of("grep", "--text", "drbd"))
                    .out();
            // A resource that is up has logged something, so an empty log was refused or has been overwritten.
            return log.isBlank()
                    ? Evidence.UNKNOWN
                    : Evidence.of(DrbdKernelLog.showsSplitBrain(log, Drbdadm.resource(volume), now.minor()));
        } catch (HostException e) {
            LOG.warn("Cannot read the kernel log for {}: {}", Drbdadm.resource(volume), e.getMessage());
            return Evidence.UNKNOWN;
        }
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
