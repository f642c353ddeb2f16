package sfo.ops.volume.shared;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;
import sfo.protocol.model.Claim;

/**
 * The deterministic key with which a claim reserves a volume's disk: 24 bits for the volume, 24 for the claim's
 * generation and 16 for its appliance and ID. Any host can therefore tell whether a key belongs to this volume, and
 * which of two keys is higher.
 */
record ReservationKey(long value) {
    private static final int GENERATION = 16;
    private static final int VOLUME = 40;

    static ReservationKey of(String group, String volume, Claim claim) {
        long whose = sum(group + "/" + volume, 24) << VOLUME;
        long which = (claim.generation() & 0xffffff) << GENERATION;
        return new ReservationKey(whose | which | sum(claim.appliance() + "/" + claim.id(), 16));
    }

    private static long sum(String words, int bits) {
        CRC32 sum = new CRC32();
        sum.update(words.getBytes(StandardCharsets.UTF_8));
        return sum.getValue() >>> (32 - bits);
    }

    /** The key of a released disk. It is lower than any claim's key, and differs from those of all former owners. */
    ReservationKey released() {
        return new ReservationKey((value >>> VOLUME << VOLUME) | 1);
    }

    boolean isOfSameVolume(ReservationKey other) {
        return value >>> VOLUME == other.value >>> VOLUME;
    }

    long generation() {
        return (value >>> GENERATION) & 0xffffff;
    }

    /** Describes the key for messages. */
    String words() {
        return (generation() == 0 ? "a released claim" : "claim " + generation()) + " (key " + this + ")";
    }

    /** The format that {@code sg_persist} accepts. */
    @Override
    public String toString() {
        return "0x" + Long.toHexString(value);
    }
}
