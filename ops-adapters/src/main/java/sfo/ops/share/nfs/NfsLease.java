package sfo.ops.share.nfs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.ServerSettings;

/**
 * Records the NFSv4 lease time on the volume. The next server needs it to choose its grace period, because clients keep
 * using the old lease time until they have reclaimed their locks.
 */
final class NfsLease {
    private static final Logger LOG = LoggerFactory.getLogger(NfsLease.class);
    private static final String FILE = "nfs-lease";

    private NfsLease() {}

    /**
     * Records the lease of a server that is about to start, and returns its grace period. Both are in seconds. The
     * grace period is never shorter than the default lease. A client whose request was lost in the outage notices the
     * new server only at its next TCP retransmission, which can be over a minute away.
     */
    static int begin(Path state, int lease) throws HostException {
        Path file = state.resolve(FILE);
        String stored = RunFiles.read(file).strip();
        int previous = stored.matches("\\d{1,3}") ? Integer.parseInt(stored) : 0;
        if (previous != lease) {
            try {
                Durable.write(file, (lease + "\n").getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                // Only log the error, because a full volume must still be served.
                LOG.warn("cannot record the NFSv4 lease in {}: {}", file, e.toString());
            }
        }
        int longestLease = Math.max(lease, Math.min(previous, ServerSettings.LONGEST_LEASE));
        return Math.max(longestLease, ServerSettings.DEFAULT.nfsLease());
    }
}
