package sfo.agent.rules.backup;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.model.BackupHeader.Part;
import sfo.protocol.model.Sha256;

/**
 * Splits a payload at content-defined boundaries (a gear hash, as in FastCDC). An insertion moves only the boundaries
 * next to it, so one changed share or file in a large inventory transfers as a few KiB. The receiver does not need to
 * know how the payload was split: a payload is the concatenation of its parts.
 */
public final class BackupParts {
    private static final int MIN = 4 << 10;
    private static final int MAX = 64 << 10;
    /** A 14-bit mask, which matches every 16 KiB on average. */
    private static final long CUT = 0x3fffL << 50;

    private static final long[] GEAR = gear();

    private BackupParts() {}

    /** Splits the payload into parts, never within a character. */
    public static List<String> cut(String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        List<String> parts = new ArrayList<>();
        int from = 0;
        long hash = 0;
        for (int i = 0; i < bytes.length; i++) {
            hash = (hash << 1) + GEAR[bytes[i] & 0xff];
            int length = i + 1 - from;
            boolean here = length >= MAX || (length >= MIN && (hash & CUT) == 0);
            if (here && startsCharacter(bytes, i + 1)) {
                parts.add(new String(bytes, from, length, StandardCharsets.UTF_8));
                from = i + 1;
                hash = 0;
            }
        }
        if (from < bytes.length) {
            parts.add(new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8));
        }
        return parts;
    }

    /** Splits a payload by the part lengths in its header, independently of the algorithm that chose them. */
    public static List<String> split(String payload, List<Part> parts) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        List<String> texts = new ArrayList<>();
        int from = 0;
        for (Part part : parts) {
            int length = Math.max(0, Math.min(part.bytes(), bytes.length - from));
            texts.add(new String(bytes, from, length, StandardCharsets.UTF_8));
            from += length;
        }
        return texts;
    }

    public static List<Part> describe(List<String> parts) {
        return parts.stream().map(p -> new Part(Sha256.of(p), utf8Length(p))).toList();
    }

    /** The positions of the parts whose checksums are not in {@code known}. A repeated part is listed once. */
    public static List<Integer> lacking(List<Part> parts, Set<String> known) {
        List<Integer> lacking = new ArrayList<>();
        Set<String> seen = new HashSet<>(known);
        for (int i = 0; i < parts.size(); i++) {
            if (seen.add(parts.get(i).sha256())) {
                lacking.add(i);
            }
        }
        return lacking;
    }

    /** The payload, or empty if a part is missing from {@code texts} (by checksum). */
    public static Optional<String> join(List<Part> parts, Map<String, String> texts) {
        StringBuilder payload = new StringBuilder();
        for (Part part : parts) {
            String text = texts.get(part.sha256());
            if (text == null) {
                return Optional.empty();
            }
            payload.append(text);
        }
        return Optional.of(payload.toString());
    }

    public static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static boolean startsCharacter(byte[] bytes, int at) {
        return at >= bytes.length || (bytes[at] & 0xc0) != 0x80;
    }

    /**
     * Builds the gear hash's table from a fixed seed (splitmix64), so that every agent splits a payload at the same
     * points.
     */
    private static long[] gear() {
        long[] gear = new long[256];
        long state = 0x5f0ba6b5L;
        for (int i = 0; i < gear.length; i++) {
            state += 0x9e3779b97f4a7c15L;
            long z = state;
            z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
            z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
            gear[i] = z ^ (z >>> 31);
        }
        return gear;
    }
}
