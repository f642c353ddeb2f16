package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.time.Instant;
import java.util.List;

/**
 * The signed part of a config backup. The signature covers the payload through {@code sha256}.
 *
 * @param format the version of the backup format; an agent refuses a newer one
 * @param epoch see {@link BackupRef}
 * @param made the creation time, by the clock of the backed-up appliance
 * @param schema the schema version of the inventory in the payload
 * @param sha256 the payload's checksum, in hexadecimal
 * @param bytes the payload's length
 * @param parts the payload's parts in order, so that a peer can request only those that it is missing
 */
public record BackupHeader(
        int format,
        String appliance,
        long epoch,
        long sequence,
        Instant made,
        int schema,
        String sha256,
        long bytes,
        List<Part> parts) {

    /** A part of the payload: its length in bytes (UTF-8) and the checksum by which it is known. */
    public record Part(String sha256, int bytes) {}

    @JsonIgnore
    public BackupRef ref() {
        return new BackupRef(appliance, epoch, sequence);
    }
}
