package sfo.ops.offsite.listing;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.snapshot.files.Metadata;
import sfo.ops.snapshot.files.Tree;

/**
 * One line of a {@link Listing}. It has everything that a restore needs except a regular file's content.
 *
 * @param path relative to the tree's root, and {@linkplain #escape escaped}; empty for the root
 * @param link the same for all names of a file with hard links; otherwise empty
 * @param version the inode's number and change time, which clients cannot set
 * @param sum the MD5 of a regular file; empty if the file changed while it was copied, or was left out
 */
public record Entry(String path, Metadata metadata, long size, String link, String version, String sum) {
    /** Begins the version of a file that changed so recently that another change could get the same time. */
    static final String RECENT = "~";

    private static final Pattern ESCAPED = Pattern.compile("%([0-9a-f]{2})");
    private static final Pattern LINK = Pattern.compile("[\\d-]{0,40}");

    /** @throws IllegalArgumentException if the line is damaged */
    public static Entry parse(String line) {
        String[] fields = line.split("\t", -1);
        if (fields.length != 13
                || leavesTree(fields[0])
                || !(fields[10].isEmpty() || LINK.matcher(fields[10]).matches())) {
            throw new IllegalArgumentException("invalid entry " + line);
        }
        Map<String, String> attributes = new TreeMap<>();
        for (String attribute : fields[8].isEmpty() ? new String[0] : fields[8].split(",")) {
            int colon = attribute.indexOf(':');
            attributes.put(decode(attribute.substring(0, Math.max(0, colon))), decode(attribute.substring(colon + 1)));
        }
        try {
            return new Entry(
                    fields[0],
                    new Metadata(
                            Integer.parseInt(fields[1], 8),
                            Integer.parseInt(fields[2]),
                            Integer.parseInt(fields[3]),
                            Instant.ofEpochSecond(Long.parseLong(fields[4]), Integer.parseInt(fields[5])),
                            Long.parseLong(fields[6]),
                            unescape(fields[7]),
                            attributes),
                    Long.parseLong(fields[9]),
                    fields[10],
                    fields[11],
                    fields[12]);
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("invalid time in " + line, e);
        }
    }

    /** A regular expression would take a quarter of a sync's scan. */
    private static boolean leavesTree(String path) {
        if (path.isEmpty()) {
            return false;
        }
        String enclosed = "/" + path + "/";
        return enclosed.contains("//")
                || enclosed.contains("/./")
                || enclosed.contains("/../")
                || (path.indexOf('%') >= 0 && Stream.of("%00", "%2e", "%2f").anyMatch(path::contains));
    }

    public String line() {
        Instant modified = metadata.modified();
        StringJoiner attributes = new StringJoiner(",");
        metadata.attributes().forEach((name, value) -> attributes.add(encode(name) + ":" + encode(value)));
        return String.join(
                "\t",
                path,
                Integer.toOctalString(metadata.mode()),
                Integer.toString(metadata.uid()),
                Integer.toString(metadata.gid()),
                Long.toString(modified.getEpochSecond()),
                Integer.toString(modified.getNano()),
                Long.toString(metadata.device()),
                escape(metadata.target()),
                attributes.toString(),
                Long.toString(size),
                link,
                version,
                sum);
    }

    private static String encode(String bytes) {
        return Base64.getEncoder().encodeToString(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String decode(String text) {
        return new String(Base64.getDecoder().decode(text), StandardCharsets.ISO_8859_1);
    }

    /** Turns a string of bytes into printable ASCII. */
    public static String escape(String bytes) {
        StringBuilder text = new StringBuilder();
        for (int at = 0; at < bytes.length(); at++) {
            char c = bytes.charAt(at);
            if (c < ' ' || c > '~' || c == '%') {
                text.append('%').append(HexFormat.of().toHexDigits((byte) c));
            } else {
                text.append(c);
            }
        }
        return text.toString();
    }

    public static String unescape(String text) {
        return text.indexOf('%') < 0
                ? text
                : ESCAPED.matcher(text)
                        .replaceAll(hex ->
                                Matcher.quoteReplacement(Character.toString(Integer.parseInt(hex.group(1), 16))));
    }

    /** The escaped form of a path that an operator has typed. */
    public static String escapeTyped(String path) {
        return escape(new String(path.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1));
    }

    /** An escaped path as people read it. */
    public static String shown(String path) {
        return new String(unescape(path).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)
                .replaceAll("\\p{Cntrl}", "?");
    }

    /** An escaped path as a path within a {@link Tree}. */
    public static Path inTree(String path) {
        return Tree.path(unescape(path).getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Whether the file certainly has not been written since the earlier entry was made. */
    public boolean isUnchangedSince(Entry earlier) {
        return version.equals(earlier.version) && !version.startsWith(RECENT) && !earlier.sum.isEmpty();
    }

    Entry withSum(String other) {
        return new Entry(path, metadata, size, link, version, other);
    }
}
