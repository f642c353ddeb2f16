package sfo.ops.snapshot.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.path.Held;
import sfo.testing.HostTest;

/** A {@link Held} file stands for a server that has looked a file up, and is about to open it. */
@HostTest
class RemovalTest extends Sandbox {
    private static final Path LETTER = Path.of("/letter");

    private Tree volume(String type) throws Exception {
        require("mkfs." + type);
        if (type.equals("btrfs")) {
            requireBtrfs();
        }
        Tree volume = new Tree(mountNew("tank", type, 300));
        Files.writeString(volume.at(LETTER), "old\n");
        return volume;
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void putsBackAFileThatAServerIsAboutToOpen(String type) throws Exception {
        Tree volume = volume(type);
        try (Held found = Held.entry(volume.at(LETTER));
                Removal removal = new Removal(volume)) {
            assertThat(removal.withdraw(LETTER, removal.closed(LETTER).orElseThrow()))
                    .isTrue();
            assertThat(removal.discard()).isEmpty();
            assertThat(removal.putBack()).containsExactly(LETTER);
            Files.writeString(found.path(), "later\n", StandardOpenOption.APPEND);
        }
        assertThat(volume.at(LETTER)).hasContent("old\nlater");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void rescuesAWriteToAFileThatWasOpenedAsItWasDeleted(String type) throws Exception {
        Tree volume = volume(type);
        try (Held found = Held.entry(volume.at(LETTER));
                Removal removal = new Removal(volume)) {
            var write = CompletableFuture.runAsync(() -> {
                until(() -> !Files.exists(volume.at(LETTER)));
                unchecked(() -> Files.writeString(found.path(), "later\n", StandardOpenOption.APPEND));
            });
            removal.delete(LETTER, version -> true, () -> {});
            write.join();
            removal.putBack();
        }
        assertThat(volume.at(LETTER)).hasContent("old\nlater");
    }
}
