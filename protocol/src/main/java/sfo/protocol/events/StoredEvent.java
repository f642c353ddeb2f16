package sfo.protocol.events;

/**
 * An event in the journal. {@code ordinal} numbers an entity's events from 1. A gap in the numbers during replay is a
 * fatal error, because it means that the journal has lost events. A flipped bit can cause such a loss without any other
 * error.
 */
public interface StoredEvent {
    long ordinal();
}
