package sfo.protocol.model;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Text as editors and PowerShell save it. */
public final class SavedText {
    private SavedText() {}

    /** UTF-16 if the bytes begin with its byte order mark, and otherwise UTF-8. */
    public static Charset charsetOf(byte[] bytes) {
        return bytes.length > 1 && (bytes[0] & 0xfe) == 0xfe && (bytes[0] ^ bytes[1]) == 1
                ? StandardCharsets.UTF_16
                : StandardCharsets.UTF_8;
    }

    public static String of(byte[] bytes) {
        return clean(new String(bytes, charsetOf(bytes)));
    }

    /** Removes byte order marks, of which concatenated files have several, and ends each line with a line feed. */
    public static String clean(String text) {
        return text.replace("\uFEFF", "").replaceAll("\r+\n?", "\n");
    }
}
