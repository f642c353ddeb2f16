package sfo.it.bench;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import akka.protobufv3.internal.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import sfo.agent.journal.Journal;
import sfo.agent.lab.Lab;

/** The start of an agent whose journal has 10,000 edits of a group with 1,000 shares, as the first release would store them. */
final class LongJournal {
    private static final int EDITS = 10_000;
    private static final Pattern ORDINAL = Pattern.compile("(?s)(.{0,80}\"ordinal\":)\\d+(.*)");

    private LongJournal() {}

    static List<Figure> measure() throws IOException {
        try (Pair pair = new Pair()) {
            pair.command("cdp create demo/tank --size 64M");
            Path conf = Files.writeString(
                    pair.lab.folder().resolve("smb.conf"),
                    IntStream.rangeClosed(1, 1000)
                            .mapToObj(i -> "[s" + i + "]\npath = /old/s" + i + "\n")
                            .collect(Collectors.joining()));
            pair.command("share import demo " + conf + " --root /old=tank:data --create-directories -y");
            pair.command("share set demo s1 --read-write");
            List<Figure> figures = new ArrayList<>();
            pair.lab.killAgent("a");
            start(pair, "1 edit", figures);
            repeatLastEdit(pair.data("a"));
            start(pair, "10,000 edits, first start", figures);
            start(pair, "10,000 edits, next start", figures);
            return figures;
        }
    }

    private static void start(Pair pair, String label, List<Figure> figures) throws IOException {
        double before =
                Double.parseDouble(pair.shell("a", "du -sm " + pair.data("a").resolve("journal") + " | cut -f1")
                        .strip());
        double seconds = Pair.seconds(() -> {
            pair.lab.startAgent("a");
            pair.sfo.awaitDone("a", Pair.LIMIT, "checkpoint", "show", Lab.GROUP);
        });
        String peak = pair.shell("a", "awk '/VmHWM/ {print $2}' /proc/$(pidof java)/status");
        pair.command("share set demo s2 --option comment=" + figures.size());
        pair.lab.killAgent("a");
        figures.add(new Figure(label + ": journal", "MiB", List.of(before), 0));
        figures.add(new Figure(
                label + ": start",
                "s",
                List.of(seconds),
                figures.size() < 3 ? 0 : figures.get(1).median()));
        figures.add(new Figure(label + ": peak memory", "MiB", List.of(Double.parseDouble(peak.strip()) / 1024), 0));
    }

    private static void repeatLastEdit(Path data) throws IOException {
        var unused = Journal.check(data, "a", false); // Loads the native library.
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

    /** A gzip stream can have several members, so everything after the ordinal is compressed only once. */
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
