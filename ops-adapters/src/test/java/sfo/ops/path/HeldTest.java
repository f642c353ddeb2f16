package sfo.ops.path;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.iscsi.TargetChecks;
import sfo.ops.share.ShareChecks;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

@HostTest
class HeldTest extends Sandbox {
    private final Path volume = dir.resolve("tank");

    @BeforeEach
    void createVolume() {
        require();
        sh("mkdir -p outside tank/.sfo tank/data/docs");
    }

    @ParameterizedTest
    @CsvSource({"/, 2f00", "/a/./b, 2f612f6200", "/%C3%A9, 2fc3a900", "/%E9, 2fe900", "/%EF%BF%BD, 2fefbfbd00"})
    void aPathKeepsItsBytes(String escaped, String bytes) {
        assertThat(HexFormat.of().formatHex(Held.terminated(Path.of(URI.create("file://" + escaped)))))
                .isEqualTo(bytes);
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
    void aShareOrLunBehindAClientsLinkIsBroken() throws Exception {
        sh("cd tank; truncate -s 16M data/disk; ln -s data link");
        Map<String, String> mounts = Map.of("tank", volume.toString());
        Share share = Samples.smb("docs", 1, "link/docs");
        Lun lun = new Lun(1, "tank", "link/disk", 16L << 20, "5e71a1f1");
        IscsiTarget target = new IscsiTarget("vm", IscsiTarget.iqn("g1", "vm"), 1, List.of(lun), List.of(), List.of());
        assertThat(ShareChecks.fault(share, mounts, false)).isEmpty();
        assertThat(TargetChecks.faults(target, mounts)).isEmpty();

        sh("chown -h 77 tank/link");
        assertThat(ShareChecks.fault(share, mounts, false).orElse("")).contains("does not belong to root");
        assertThat(TargetChecks.faults(target, mounts).values())
                .singleElement()
                .asString()
                .contains("link");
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
