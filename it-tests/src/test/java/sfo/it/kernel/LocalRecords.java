package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;

/** Appends records to a file on a volume, directly on an appliance, and checks that no flushed record is lost. */
final class LocalRecords {
    private static final Duration STALL = Duration.ofMinutes(1);

    /** Prints each record once it is flushed, and ends at the first error. */
    private static final String WRITE = """
            i=0
            while [ $((i += 1)) -le $count ]; do
                echo $batch-$i | dd of=$file conv=fsync,notrunc oflag=append status=none || break
                echo $batch-$i
            done
            """;

    private final String file;
    private final List<String> acknowledged = new ArrayList<>();
    private int batch;

    LocalRecords(String directory) {
        file = directory + "/records";
    }

    private String writer(int count) {
        batch++;
        return "file=" + file + " batch=" + batch + " count=" + count + "\n" + WRITE;
    }

    /** Adds records, and checks that all earlier ones are still there. */
    void writeAndVerify(Node node) {
        List<String> written = node.sh(writer(5)).lines().toList();
        assertThat(written).as("writes that succeeded on %s", node).hasSize(5);
        acknowledged.addAll(written);
        verify(node);
    }

    void verify(Node node) {
        assertThat(node.output("cat", file).lines())
                .as("the records on %s", node)
                .containsAll(acknowledged);
    }

    /** Starts a writer and waits for its first records. Its log is on this host, so it survives a power cut. */
    void startWriter(Node node, int count) {
        Unchecked.run(() -> Files.writeString(log(node), ""));
        node.spawn("exec >>'" + log(node) + "'\n" + writer(count) + "echo end");
        Wait.until("the writer has started", () -> logged(node), lines -> lines.size() >= 50);
    }

    void cutPowerWhileWriting(Node node) {
        startWriter(node, Integer.MAX_VALUE);
        node.cutPower();
        acknowledged.addAll(logged(node));
    }

    /**
     * Waits until the writer ends, and returns how many records it wrote. Reports a stalled writer as a failure,
     * because CI would retry the test after a timeout.
     */
    int awaitWriter(Node node) {
        List<String> lines = logged(node);
        while (!lines.contains("end")) {
            int before = lines.size();
            long deadline = System.nanoTime() + STALL.toNanos();
            lines = Wait.until(
                    "the writer continues",
                    () -> logged(node),
                    now -> now.size() > before || System.nanoTime() - deadline > 0);
            assertThat(lines)
                    .withFailMessage(() -> "the writer has stalled:\n"
                            + node.sh(
                                    "grep . /sys/block/*/inflight; ps -eLo pid,stat,wchan:30,comm; dmesg | tail -n 20"))
                    .hasSizeGreaterThan(before);
        }
        acknowledged.addAll(lines.subList(0, lines.size() - 1));
        return lines.size() - 1;
    }

    private static Path log(Node node) {
        return node.home().resolve("acknowledged");
    }

    private static List<String> logged(Node node) {
        String text = Unchecked.get(() -> Files.readString(log(node)));
        return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    }
}
