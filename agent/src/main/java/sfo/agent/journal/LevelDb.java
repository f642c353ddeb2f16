package sfo.agent.journal;

import java.nio.file.Path;
import java.util.Optional;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DBFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.startup.NativeLibraries;

/** Chooses between the native and Java implementations of LevelDB. Each can read the other's files. */
public final class LevelDb {
    private static final Logger LOG = LoggerFactory.getLogger(LevelDb.class);

    private static @Nullable DBFactory chosen;

    private LevelDb() {}

    /** The native library if it loads from this data directory, and otherwise the Java one. */
    public static synchronized DBFactory library(Path data) {
        if (chosen == null) {
            Optional<String> obstacle = NativeLibraries.journal(data);
            obstacle.ifPresent(why -> LOG.info("the journal uses the Java LevelDB: {}", why));
            chosen = obstacle.isEmpty() ? JniDBFactory.factory : new JavaLevelDb();
        }
        return chosen;
    }
}
