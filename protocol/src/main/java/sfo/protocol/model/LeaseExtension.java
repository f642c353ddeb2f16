package sfo.protocol.model;

/**
 * A request from an active appliance to keep serving for {@link Timings#EXTENDED_LEASE} while its agent is stopped.
 *
 * @param id unique to this request
 */
public record LeaseExtension(String appliance, String id) {
    /**
     * An extension as one voter has stored it.
     *
     * @param since when it was stored, by that voter's monotonic clock, which is valid only within {@code boot}
     */
    public record Stored(LeaseExtension extension, String boot, long since) {}
}
