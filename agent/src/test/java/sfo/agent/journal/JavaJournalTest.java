package sfo.agent.journal;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import org.iq80.leveldb.DBFactory;
import org.junit.jupiter.api.Test;
import sfo.agent.startup.StartRefused;

class JavaJournalTest extends JournalContract {
    @Override
    DBFactory library() {
        return new JavaLevelDb();
    }

    @Test
    void aMissingManifestRefusesTheStartWithARemedy() throws IOException {
        Journal.check(library(), data, "a", false);
        write(10);
        Files.delete(newest("MANIFEST-"));

        assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("move " + journal + " away");
    }
}
