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

/** Records the NFSv4 lease on the volume. Clients renew by the old lease until they have reclaimed their locks. */
final class NfsLease {
    private static final Logger LOG = LoggerFactory.getLogger(NfsLease.class);
    private static final String FILE = "nfs-lease";

    private NfsLease() {}

    /**
     * Records the lease of a server that is about to start, and returns its grace period. Both are in seconds. A short
     * lease does not shorten the period: a client whose request went unanswered during the outage notices the new server
     * only at its next TCP retransmission, which can be over a minute away.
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
