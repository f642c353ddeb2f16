package sfo.agent;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** A small tmpfs that stays mounted until it is closed. The test is skipped without permission to mount. */
public record SmallDisk(Path path) implements AutoCloseable {
    /** Mounts a tmpfs with the given options on a new subdirectory named {@code small}. */
    public static SmallDisk in(Path folder, String options) throws IOException, InterruptedException {
        Path small = Files.createDirectory(folder.resolve("small"));
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", options, "tmpfs", small.toString()),
                "skipped: mounting a small file system needs root (CAP_SYS_ADMIN)");
        return new SmallDisk(small);
    }

    /** Retries the unmount. A child process forked by another test holds this JVM's open files until it calls exec. */
    @Override
    public void close() {
        Awaitility.await().until(() -> run("umount", path.toString()));
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getInputStream().readAllBytes();
        return process.waitFor(10, TimeUnit.SECONDS) && process.exitValue() == 0;
    }
}
