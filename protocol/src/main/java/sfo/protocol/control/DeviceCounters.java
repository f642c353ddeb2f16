package sfo.protocol.control;

/**
 * The kernel's counters of a volume's block device. They restart at zero when the device is created.
 *
 * @param requests reads and writes
 * @param requestMillis the sum of their durations
 */
public record DeviceCounters(long readBytes, long writtenBytes, long requests, long requestMillis) {}
