package sfo.ops.path;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class HeldTest extends Sandbox {
    private final Path volume = dir.resolve("tank");

    @BeforeEach
    void createVolume() {
        require();
        sh("mkdir -p outside tank/.sfo tank/data/docs");
    }

    @Test
    void aLaterLinkRedirectsNothing() throws Exception {
        try (Held docs = Held.open(volume, "data/docs")) {
            sh("mv tank/data/docs tank/moved; ln -s $PWD/outside tank/data/docs");
            Files.createFile(docs.path().resolve("one"));
            run("touch", docs.path().resolve("two"));
        }
        assertThat(sh("ls outside tank/moved | xargs")).isEqualTo("outside: tank/moved: one two");
    }

    @Test
    void followsOnlyRootsLinksWithinTheVolume() throws Exception {
        sh("""
                cd tank; ln -s data relative; ln -s $PWD/data absolute; ln -s ../outside out; ln -s .sfo records
                ln -s data clients; chown -h 77 clients; ln -s clients indirect; ln -s loop loop""");
        for (String link : List.of("relative", "absolute")) {
            assertThat(Held.resolve(volume, link + "/new")).isEqualTo(Path.of("data/new"));
        }
        for (String link : List.of("out", "records", "clients", "indirect", "loop")) {
            assertThatThrownBy(() -> Held.open(volume, link + "/docs")).as(link).isInstanceOf(Held.Redirected.class);
        }
    }
}
