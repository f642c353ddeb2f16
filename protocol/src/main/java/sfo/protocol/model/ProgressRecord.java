package sfo.protocol.model;

import java.util.Map;

/**
 * The progress up to which the active appliance has acknowledged writes. Every voter remembers the newest record (ADR 0016).
 *
 * @param generation of the claim under which the record was issued
 * @param sequence orders the records of one generation
 */
public record ProgressRecord(long generation, long sequence, Map<String, VolumeProgress> volumes) {
    public static final ProgressRecord NONE = new ProgressRecord(0, 0, Map.of());

    public ProgressRecord {
        volumes = Map.copyOf(volumes);
    }

    public boolean isNewerThan(ProgressRecord other) {
        return generation != other.generation ? generation > other.generation : sequence > other.sequence;
    }
}
