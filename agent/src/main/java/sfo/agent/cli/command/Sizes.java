package sfo.agent.cli.command;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Quota;

/** Parses sizes such as {@code 500GB} or {@code 1.5T} to bytes. Every unit is a power of 1024, however it is spelled. */
public final class Sizes {
    public static final String GROWN_HELP = "The new size, such as 2T, or the amount to add, such as +500G.";

    private static final Pattern SIZE =
            Pattern.compile("(\\d+)(?:i?B)?|(\\d+|\\d*\\.\\d+) ?([KMGTP])i?B?", Pattern.CASE_INSENSITIVE);
    private static final long MIB = 1L << 20;
    private static final long SECTOR = 512;

    private Sizes() {}

    /** A fractional size is rounded down to a whole MiB, so that it is aligned and never exceeds the request. */
    public static long volume(String text) {
        long bytes = parse(text, 16 * MIB, "a size of at least 16M, such as 512M, 100G or 1.5T");
        return text.contains(".") ? bytes - bytes % MIB : bytes;
    }

    /** Parses the size to grow to. A size with a leading plus sign is added to the current size. */
    public static long grown(String size, long current) {
        return size.startsWith("+") ? current + increase(size.substring(1)) : volume(size);
    }

    /** An amount to add, rounded down to a whole MiB. */
    private static long increase(String text) {
        long bytes = parse(text, MIB, "an amount of at least 1M after the plus sign, such as +500G");
        return bytes - bytes % MIB;
    }

    /** Like {@link #volume}, but rounds down to whole sectors. */
    public static long lun(String text) {
        long bytes = volume(text);
        return bytes - bytes % SECTOR;
    }

    /** The value of {@link Quota#OPTION}. It is empty for 0, which means no quota. */
    public static String quota(String text) {
        try {
            return text.equals("0") ? "" : Long.toString(parse(text, Quota.SMALLEST, ""));
        } catch (Invalid e) {
            throw Invalid.option(
                    "--quota", "\"" + text + "\": expected a size of at least 10M, such as 20G, or 0 for no quota");
        }
    }

    /** A file size of at least one byte. */
    public static long file(String text) {
        return parse(text, 1, "a size such as 500K, 10M or 1.5G");
    }

    private static long parse(String text, long minimum, String expected) {
        Matcher size = SIZE.matcher(text);
        if (!size.matches()) {
            throw new Invalid("size", text, expected);
        }
        BigInteger bytes = size.group(1) != null
                ? new BigInteger(size.group(1))
                : new BigDecimal(size.group(2)).multiply(unit(size.group(3))).toBigInteger();
        if (bytes.bitLength() >= Long.SIZE) {
            throw new Invalid("size", text, "less than 8192P, the limit of a 64-bit byte count");
        }
        if (bytes.longValue() < minimum) {
            throw new Invalid("size", text, expected);
        }
        return bytes.longValue();
    }

    private static BigDecimal unit(String letter) {
        return BigDecimal.valueOf(1024).pow("KMGTP".indexOf(letter.toUpperCase(Locale.ROOT)) + 1);
    }
}
