package sfo.ops.exec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Reads a report of any length, and keeps its beginning and its end. */
final class AbridgedOutput {
    private static final int PART = 64 << 10;

    private AbridgedOutput() {}

    /** Reads the stream. If the report is abridged, a line in the middle says how much was omitted. */
    static String read(InputStream stream) throws IOException {
        byte[] head = stream.readNBytes(PART);
        byte[] previous = stream.readNBytes(PART);
        byte[] last = stream.readNBytes(PART);
        long omitted = 0;
        while (last.length == PART) {
            omitted += previous.length;
            previous = last;
            last = stream.readNBytes(PART);
        }
        byte[] gap = (omitted == 0 ? "" : "\n[" + omitted + " bytes omitted]\n").getBytes(StandardCharsets.UTF_8);
        ByteBuffer kept = ByteBuffer.allocate(head.length + gap.length + previous.length + last.length);
        return new String(kept.put(head).put(gap).put(previous).put(last).array(), StandardCharsets.UTF_8);
    }
}
