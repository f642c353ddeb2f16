package sfo.it.cluster.host;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import sfo.it.cluster.Shell;

/**
 * Captures frames on all ports of the switch, including ports that are added or removed during the capture. Each frame
 * is one line: time, port, direction, source MAC and tcpdump's decoding.
 */
public final class Capture implements AutoCloseable {
    private final Process process;
    private final List<String> lines = new ArrayList<>();
    private final CountDownLatch listening = new CountDownLatch(1);

    private Capture(Process process) {
        this.process = process;
    }

    public static Capture start(Shell network, String filter) throws IOException {
        // Set -s and -B, because every frame occupies the full snapshot length in tcpdump's buffer. With the defaults,
        // only eight frames would fit.
        List<String> argv =
                List.of("tcpdump", "-iany", "-neltt", "--immediate-mode", "-s1600", "-B16384", "-Zroot", filter);
        Process process = new ProcessBuilder(network.command(argv)).start();
        Capture capture = new Capture(process);
        capture.read(process.inputReader(StandardCharsets.UTF_8), false);
        capture.read(new BufferedReader(new InputStreamReader(process.getErrorStream(), StandardCharsets.UTF_8)), true);
        try {
            if (!capture.listening.await(10, TimeUnit.SECONDS) || !process.isAlive()) {
                capture.close();
                throw new IOException("tcpdump failed to start with filter \"" + filter + "\": " + capture.lines());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            capture.close();
            throw new IOException("interrupted while tcpdump was starting", e);
        }
        return capture;
    }

    private void read(BufferedReader reader, boolean errors) {
        Thread thread = new Thread(
                () -> {
                    try (reader) {
                        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                            if (!errors) {
                                add(line);
                            } else if (line.contains("listening on")) {
                                listening.countDown();
                            }
                        }
                    } catch (IOException e) {
                        add("the capture was interrupted: " + e);
                    }
                    listening.countDown();
                },
                "capture");
        thread.setDaemon(true);
        thread.start();
    }

    private void add(String line) {
        synchronized (lines) {
            lines.add(line);
        }
    }

    /** The frames captured so far. */
    public List<String> lines() {
        synchronized (lines) {
            return List.copyOf(lines);
        }
    }

    /** The captured frames that an appliance has sent. */
    public List<String> from(String appliance) {
        if (!process.isAlive()) {
            throw new IllegalStateException("tcpdump has exited, so the capture is incomplete");
        }
        Pattern coming = Pattern.compile("^\\S+ p[01]" + appliance + "\\s+(In|M|B|P)\\b");
        return lines().stream().filter(line -> coming.matcher(line).find()).toList();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroy);
        process.destroy();
    }
}
