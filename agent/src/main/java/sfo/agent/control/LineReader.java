package sfo.agent.control;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Splits incoming bytes into lines of bounded length. Buffers at most one line. */
final class LineReader {
    /** The line is longer than allowed. */
    static final class TooLong extends Exception {
        private static final long serialVersionUID = 1L;

        TooLong(int most) {
            super("request line has more than " + most + " bytes");
        }
    }

    private final int most;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    LineReader(int most) {
        this.most = most;
    }

    /** Returns the next complete line without its line feed, or empty if more bytes are needed. */
    Optional<String> next(ByteBuffer bytes) throws TooLong {
        while (bytes.hasRemaining()) {
            byte b = bytes.get();
            if (b == '\n') {
                String text = line.toString(StandardCharsets.UTF_8);
                line.reset();
                return Optional.of(text);
            }
            if (line.size() == most) {
                throw new TooLong(most);
            }
            line.write(b);
        }
        return Optional.empty();
    }
}
