package sfo.ops.snapshot.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class ChangesTest extends Sandbox {
    private final AtomicInteger reads = new AtomicInteger();

    private final Hints hints = new Hints() {
        @Override
        public Optional<Set<Path>> paths() {
            reads.incrementAndGet();
            return Optional.of(Set.of());
        }
    };

    private Changes find(String source, String target) throws Exception {
        var selection = new Selection(
                new Tree(dir.resolve(source)),
                Instant.MAX,
                Optional.empty(),
                new Tree(dir.resolve(target)),
                Tree.TOP,
                Set.of(),
                Set.of(),
                Set.of(),
                true,
                hints);
        return Changes.find(selection, dir.resolve("list"), () -> {});
    }

    @Test
    void readsTheHintsOnlyIfTheyCanSaveWork() throws Exception {
        sh("mkdir -p snapshot/one snapshot/two; touch snapshot/one/file");
        Files.createDirectory(dir.resolve("emptied"));
        assertThat(find("snapshot", "emptied").written()).isEqualTo(4);
        assertThat(reads).hasValue(0);

        assertThat(find("snapshot", "snapshot").written()).isZero();
        assertThat(reads).hasValue(1);
    }
}
