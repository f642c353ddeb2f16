package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.Comparator;
import java.util.Objects;

/**
 * Records which appliance owns a group. Each new claim has a higher generation, and the highest wins. Claims of equal
 * generation sort by appliance and id, but agents never choose between them; see {@link #conflictsWith}.
 *
 * @param generation 0 if the group was never claimed
 * @param appliance the owner's name
 * @param id unique to this claim
 */
public record Claim(long generation, String appliance, String id) implements Comparable<Claim> {
    public static final Claim NONE = new Claim(0, "", "");
    private static final String BACK = "back-";
    private static final String CEDED = "-ceded";

    private static final Comparator<Claim> ORDER = Comparator.comparingLong(Claim::generation)
            .thenComparing(Claim::appliance)
            .thenComparing(Claim::id);

    public Claim {
        Objects.requireNonNull(appliance, "appliance");
        Objects.requireNonNull(id, "id");
    }

    /** A claim with which an appliance returns the group to its previous owner. */
    public static Claim givenBack(long generation, String to, String id) {
        return new Claim(generation, to, BACK + id);
    }

    /**
     * Creates the claim that an owner uses to give the group to its standby after the owner's storage has failed. It
     * follows the same rules as a claim from {@link #givenBack}.
     */
    public static Claim ceded(long generation, String to, String id) {
        return givenBack(generation, to, id + CEDED);
    }

    @JsonIgnore
    public boolean isCeded() {
        return id.endsWith(CEDED);
    }

    @JsonIgnore
    public boolean isGivenBack() {
        return id.startsWith(BACK);
    }

    @Override
    public int compareTo(Claim other) {
        return ORDER.compare(this, other);
    }

    /** Whether the claims differ but have the same generation. Only an operator can resolve that. */
    public boolean conflictsWith(Claim other) {
        return generation == other.generation && !equals(other);
    }

    /**
     * Whether this claim has a higher generation than {@code other}. A claim can replace only a claim that it outranks.
     */
    public boolean outranks(Claim other) {
        return generation > other.generation;
    }

    @JsonIgnore
    public boolean isNone() {
        return generation == 0;
    }

    /** The generation, appliance and first eight characters of the id, for export names and messages. */
    @JsonIgnore
    public String tag() {
        return generation + "-" + appliance + "-" + id.substring(0, Math.min(8, id.length()));
    }
}
