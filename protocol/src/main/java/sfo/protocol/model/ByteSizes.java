package sfo.protocol.model;

import java.util.List;
import java.util.Locale;

/** Sizes in messages. */
public final class ByteSizes {
    private ByteSizes() {}

    /** Formats a size in the largest unit that divides it, so that it can be typed. */
    public static String exact(long bytes) {
        int unit = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
        return (bytes >> (10 * unit)) + List.of("", "K", "M", "G", "T").get(unit);
    }

    /** Formats a size in powers of 1024, such as {@code 100G} or {@code 1.5T}. */
    public static String format(long bytes) {
        String units = "BKMGTPE";
        int unit = 0;
        double value = bytes;
        while (value >= 1024 && unit + 1 < units.length()) {
            value /= 1024;
            unit++;
        }
        String number = value == Math.rint(value) || value >= 100
                ? String.format(Locale.ROOT, "%.0f", value)
                : String.format(Locale.ROOT, "%.1f", value);
        return number + units.charAt(unit);
    }
}
