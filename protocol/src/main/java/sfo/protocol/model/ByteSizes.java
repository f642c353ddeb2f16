package sfo.protocol.model;

import java.util.Locale;

/** Sizes in messages. */
public final class ByteSizes {
    private ByteSizes() {}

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
