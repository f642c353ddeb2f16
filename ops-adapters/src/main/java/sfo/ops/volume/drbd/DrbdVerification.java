package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.protocol.model.Volume;

/**
 * DRBD's online verify. It marks the blocks that differ, which are copied to the replica once they are released. The
 * checksum algorithm is set only during the verification, because DRBD refuses to connect to a peer whose resource file
 * names a different algorithm or no algorithm.
 */
record DrbdVerification(DrbdVolume side, Volume volume) implements Comparison.OnlineVerification {
    private static final Duration COMMAND = Duration.ofSeconds(30);
    private static final Poll POLL = Poll.every(Duration.ofSeconds(1));

    @Override
    public long run(Comparison.Guard guard) throws HostException {
        try {
            String link = start();
            DrbdStatus now;
            do {
                POLL.pause();
                guard.check();
                now = status(link);
            } while (now.isVerifying());
            return now.outOfSync();
        } finally {
            end();
        }
    }

    static long marked(DrbdVolume side, DrbdStatus now) {
        return !side.verifying && now.isEqual() && !now.isVerifying() ? now.outOfSync() : 0;
    }

    @Override
    public long held() {
        return side.reported
                .filter(DrbdStatus::isPrimary)
                .map(now -> marked(side, now))
                .filter(marked -> marked > side.screened)
                .orElse(0L);
    }

    @Override
    public void release(long bytes) {
        synchronized (side) {
            side.screened = bytes;
            side.withdrawOffer();
            side.looked = Optional.empty();
        }
    }

    private String start() throws HostException {
        synchronized (side) {
            Call call = Call.within(COMMAND);
            String link = side.file.need().session();
            side.verifying = true;
            side.interrupted = false;
            if (!status(link).isVerifying()) {
                side.admin(volume, call, "--", "--verify-alg=sha256", "net-options");
                side.admin(volume, call, "--", "--start=0", "verify");
            }
            return link;
        }
    }

    private DrbdStatus status(String link) throws HostException {
        synchronized (side) {
            boolean same = side.file.need().session().equals(link) && !side.interrupted;
            return side.status(volume, Call.within(COMMAND))
                    .filter(now -> same && now.isPrimary() && now.isEqual())
                    .orElseThrow(() -> new HostException("the mirror of volume " + volume.name()
                            + " was interrupted while the replicas were being compared; see: sfo cdp show "
                            + volume.name()));
        }
    }

    private void end() {
        synchronized (side) {
            side.verifying = false;
            side.mayHaveVerified = true;
            // Make the watcher inspect the resource again. It reports the differences and unsets the checksum
            // algorithm.
            side.looked = Optional.empty();
        }
    }
}
