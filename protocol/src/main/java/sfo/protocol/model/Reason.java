package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A problem that would block a failover, could lose data, or needs an operator's attention.
 *
 * @param code stable, upper case with dashes, such as {@code MIRROR-BEHIND}
 * @param text describes the problem, its location and the evidence
 * @param mend the next command to type, or what to do
 * @param resource the name of the one resource that is concerned, such as {@code unit:db.service}; or empty
 * @param seconds the longest time that the condition can last, if it ends by itself
 */
public record Reason(
        String code,
        Weight weight,
        String text,
        String mend,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) String resource,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Optional<Integer> seconds) {
    private static final Pattern FRACTION_OF_SECOND = Pattern.compile("(?<=T\\d\\d:\\d\\d:\\d\\d)\\.\\d{4,}Z");

    public Reason {
        text = text != null && text.indexOf('Z') >= 0
                ? FRACTION_OF_SECOND.matcher(text).replaceAll("Z")
                : text;
        resource = Objects.requireNonNullElse(resource, "");
    }

    public Reason(String code, Weight weight, String text, String mend) {
        this(code, weight, text, mend, "", Optional.empty());
    }

    public Reason about(String name) {
        return new Reason(code, weight, text, mend, name, seconds);
    }

    public Reason lasting(int atMostSeconds) {
        return new Reason(code, weight, text, mend, resource, Optional.of(atMostSeconds));
    }

    public Reason withWeight(Weight other) {
        return new Reason(code, other, text, mend, resource, seconds);
    }

    public Reason withRemedy(String other) {
        return new Reason(code, weight, text, other, resource, seconds);
    }

    public enum Weight {
        /** The operation is refused. */
        BLOCKS,
        /** The operation is refused unless the operator accepts possible data loss. */
        LOSSY,
        /** The operation proceeds with a warning. */
        WARNS
    }

    /** The first 20 of similar warnings, and one that counts the others. A group can have thousands of shares. */
    public static List<Reason> abridged(List<Reason> similar) {
        int shown = 20;
        if (similar.size() <= shown) {
            return similar;
        }
        List<Reason> first = new ArrayList<>(similar.subList(0, shown));
        first.add(new Reason(
                similar.get(shown).code(),
                Weight.WARNS,
                "there are " + (similar.size() - shown) + " more such warnings",
                "they are shown once those above are corrected"));
        return first;
    }
}
