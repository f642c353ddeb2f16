package sfo.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Creates executable scripts for tests that run in parallel. */
public final class Scripts {
    private Scripts() {}

    /**
     * Writes the script through a child process. If this JVM opened the file, a process forked by another test could
     * inherit the descriptor, and running the script would fail with "Text file busy".
     */
    public static Path write(Path file, String text) throws IOException {
        Process writer = new ProcessBuilder("/bin/sh", "-c", "cat >\"$0\" && chmod 755 \"$0\"", file.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (OutputStream input = writer.getOutputStream()) {
            input.write(text.getBytes(StandardCharsets.UTF_8));
        }
        if (writer.onExit().join().exitValue() != 0) {
            throw new IOException("cannot write " + file);
        }
        return file;
    }
}
