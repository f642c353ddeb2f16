package sfo.it.harness;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.WriteOptions;
import sfo.agent.journal.Journal;
import sfo.agent.journal.LevelDb;

/** Checks a journal as an agent does, and prints the number of consecutive events from the previous round. Then appends events with synchronous writes, as Akka does, until it is killed. */
public final class JournalWriter {
    private JournalWriter() {}

    public static void main(String[] words) throws Exception {
        Path data = Path.of(words[0]);
        int round = Integer.parseInt(words[1]);
        System.out.println(Journal.check(data, "a", false).isPresent() ? "damaged" : "good");
        try (DB db = LevelDb.library(data).open(data.resolve("journal").toFile(), new Options())) {
            int found = 0;
            while (db.get(key(round - 1, found)) != null) {
                found++;
            }
            System.out.println(found);
            byte[] event = new byte[300 + 37 * round];
            for (int i = 0; ; i++) {
                db.put(key(round, i), event, new WriteOptions().sync(true));
                System.out.println(i);
            }
        }
    }

    private static byte[] key(int round, int event) {
        return String.format("%03d-%08d", round, event).getBytes(StandardCharsets.UTF_8);
    }
}
