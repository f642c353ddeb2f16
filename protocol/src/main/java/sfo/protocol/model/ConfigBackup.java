package sfo.protocol.model;

/**
 * A config backup as it is stored and sent. The header and payload remain unparsed strings: an older agent would drop
 * unknown fields when it rewrote them, and break the signature.
 *
 * @param header a {@link BackupHeader} as JSON
 * @param signature SHA256withRSA over the header's UTF-8, in base64
 * @param certificate the signer's X.509 certificate (DER), in base64; its CN is the appliance
 * @param payload an {@link Inventory} as JSON, in one line
 */
public record ConfigBackup(String header, String signature, String certificate, String payload) {
    /** The format version that this agent writes, and the highest that it reads. */
    public static final int FORMAT = 1;
    /** The schema version of the {@link Inventory}. */
    public static final int SCHEMA = 1;
    /** The size limit for writing and reading. A real configuration is much smaller. */
    public static final int MAX_BYTES = 16 << 20;
}
