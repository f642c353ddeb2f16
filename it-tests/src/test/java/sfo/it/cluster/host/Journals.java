package sfo.it.cluster.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;

/** Reads a copy of a local agent's journal, without the product. */
public final class Journals {
    private Journals() {}

    /** When the agent last recorded that it was about to run a step whose ID has this prefix. */
    public static Instant lastIntent(Node node, String step) {
        Pattern intent =
                Pattern.compile("\"step-intended\".*?\"step\":\"" + Pattern.quote(step) + ".*?\"at\":\"([^\"]+)\"");
        return Unchecked.get(() -> events(node)).stream()
                .flatMap(event -> intent.matcher(event).results())
                .map(match -> Instant.parse(match.group(1)))
                .max(Instant::compareTo)
                .orElseThrow();
    }

    private static List<String> events(Node node) throws IOException {
        Path copy = Files.createTempDirectory(node.home().resolveSibling(""), "journal");
        Shell.LOCAL.output("cp", "-rT", node.data() + "/journal", copy.toString());
        List<String> events = new ArrayList<>();
        try (DB db = JniDBFactory.factory.open(copy.toFile(), new Options());
                DBIterator entries = db.iterator()) {
            entries.seekToFirst();
            entries.forEachRemaining(entry -> events.add(new String(entry.getValue(), StandardCharsets.ISO_8859_1)));
        }
        return events;
    }
}
