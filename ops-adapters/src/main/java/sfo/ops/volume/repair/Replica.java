package sfo.ops.volume.repair;

import java.util.Optional;
import sfo.ops.api.HostException;

/** The other appliance's disk. Its content may be stale or damaged. */
public interface Replica {
    /** The largest read, in bytes. */
    int MOST_BYTES = 2 << 20;

    String appliance();

    /**
     * Returns empty if the disk fails the read.
     *
     * @throws HostException if the appliance cannot be asked
     */
    Optional<byte[]> read(long at, int bytes) throws HostException;

    /** The other appliance runs a release that does not send blocks. */
    final class Unsupported extends HostException {
        private static final long serialVersionUID = 1L;

        public Unsupported(String appliance) {
            super(appliance + " runs a release that cannot send blocks; upgrade it");
        }
    }
}
