package sfo.it.bench;

import static sfo.it.bench.Benchmark.millis;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import akka.protobufv3.internal.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import sfo.agent.journal.Journal;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Wait;

/**
 * Measures an agent's start time with a large journal: 10,000 edits of a group with 1,000 shares, stored as the first
 * release would store them.
 */
final class JournalBenchmark {
    private static final int EDITS = 10_000;
    private static final Pattern ORDINAL = Pattern.compile("(?s)(.{0,80}\"ordinal\":)\\d+(.*)");

    private JournalBenchmark() {}

    static void measure(Benchmark bench) throws IOException {
        try (Cluster cluster = bench.spec().withoutVolume().serve()) {
            Node a = cluster.home();
            a.sfo.must("cdp create demo/tank --size 64M");
            Path conf = ShareBenchmark.writeNumbered(cluster, "smb.conf", 1000, "[s#]\npath = /old/s#");
            a.sfo.must("share import demo " + conf + " --root /old=tank:data --create-directories -y");
            a.sfo.must("share set demo s1 --read-write");

            a.killAgent();
            start(bench, a, "1 edit");
            repeatLastEdit(a.data());
            start(bench, a, "10,000 edits, first start");
            start(bench, a, "10,000 edits, next start");
            bench.compare("10,000 edits, first start: start", "1 edit: start");
            bench.compare("10,000 edits, next start: start", "1 edit: start");
        }
    }

    private static void start(Benchmark bench, Node a, String label) {
        double before = Double.parseDouble(
                a.sh("du -sm " + a.data().resolve("journal") + " | cut -f1").strip());
        double seconds = millis(() -> {
                    a.start();
                    Wait.until(
                            "the group is recovered",
                            () -> a.sfo.run("checkpoint show demo").exit() == 0);
                })
                / 1000;
        String peak = a.sh("awk '/VmHWM/ {print $2}' /proc/$(pidof java)/status");
        a.sfo.must("share set demo s2 --option comment=" + bench.figures().size());
        a.killAgent();
        bench.add(label + ": journal", "MiB", before, 0);
        bench.add(label + ": start", "s", seconds, 0);
        bench.add(label + ": peak memory", "MiB", Double.parseDouble(peak.strip()) / 1024, 0);
    }

    private static void repeatLastEdit(Path data) throws IOException {
        var _ = Journal.check(data, "a", false); // Loads the native library.
        try (DB db = JniDBFactory.factory.open(data.resolve("journal").toFile(), new Options())) {
            Map<Integer, Long> last = new HashMap<>();
            Map<Integer, Map<String, PersistentMessage>> edit = new HashMap<>();
            try (DBIterator all = db.iterator()) {
                for (all.seek(key(2, 0)); all.hasNext(); ) {
                    Map.Entry<byte[], byte[]> entry = all.next();
                    ByteBuffer key = ByteBuffer.wrap(entry.getKey());
                    if (key.getLong(4) != 0) {
                        PersistentMessage event = PersistentMessage.parseFrom(entry.getValue());
                        String type = event.getPayload().getPayloadManifest().toStringUtf8();
                        last.put(key.getInt(0), key.getLong(4));
                        if (type.matches(".*\\$(Defined|AdjustIntended|AdjustEnded)")) {
                            edit.computeIfAbsent(key.getInt(0), entity -> new LinkedHashMap<>())
                                    .put(type, event);
                        }
                    }
                }
            }
            for (Map.Entry<Integer, Map<String, PersistentMessage>> entity : edit.entrySet()) {
                append(
                        db,
                        entity.getKey(),
                        last.getOrDefault(entity.getKey(), 0L),
                        List.copyOf(entity.getValue().values()));
            }
        }
    }

    /**
     * Appends copies of an edit's events to the journal. The copies differ only in their ordinal. The text after the
     * ordinal is compressed once, and reused as a second gzip member in each copy.
     */
    private static void append(DB db, int entity, long last, List<PersistentMessage> edit) throws IOException {
        for (int i = 0; i < edit.size(); i++) {
            PersistentMessage event = edit.get(i);
            ByteString stored = event.getPayload().getPayload();
            Matcher json;
            try (InputStream in =
                    stored.byteAt(0) == 0x1f ? new GZIPInputStream(stored.newInput()) : stored.newInput()) {
                json = ORDINAL.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
            if (!json.matches()) {
                throw new IOException("an event of " + event.getPersistenceId() + " does not begin with its ordinal");
            }
            ByteString rest = gzip(json.group(2));
            for (long copy = 0; copy < EDITS; copy++) {
                long number = last + 1 + i + copy * edit.size();
                db.put(
                        key(entity, number),
                        event.toBuilder()
                                .setSequenceNr(number)
                                .setPayload(event.getPayload().toBuilder()
                                        .setPayload(gzip(json.group(1) + number).concat(rest)))
                                .build()
                                .toByteArray());
            }
        }
        db.put(
                key(entity, 0),
                ByteBuffer.allocate(8)
                        .putLong(last + (long) EDITS * edit.size())
                        .array());
    }

    private static byte[] key(int entity, long number) {
        return ByteBuffer.allocate(20).putInt(entity).putLong(number).array();
    }

    private static ByteString gzip(String text) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }
        return bytes.toByteString();
    }
}
