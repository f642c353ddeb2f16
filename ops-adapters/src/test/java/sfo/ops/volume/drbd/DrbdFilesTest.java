package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.Samples;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

class DrbdFilesTest {
    private static final Volume VOLUME = Samples.volume(
                    "tank", 64 << 20, Volume.FileSystem.EXT4, Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"))
            .withManagedDrbd(Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdc"), false)));

    private static final DrbdFiles.Local PLAIN =
            new DrbdFiles.Local(Optional.empty(), Optional.empty(), false, Optional.empty());

    @TempDir
    Path root;

    private DrbdFiles files() throws HostException {
        DrbdFiles files = new DrbdFiles(
                "a",
                () -> Map.of("a", "192.0.2.1", "b", "192.0.2.2", "c", "192.0.2.3"),
                0,
                false,
                root.resolve("data"),
                root.resolve("etc"),
                root.resolve("run"),
                root.resolve("driver"));
        files.generateSecret("g1", VOLUME);
        return files;
    }

    @Test
    void theSecretIsOnlyInPrivateFilesOutsideTheBootConfiguration() throws Exception {
        DrbdFiles files = files();
        files.publish("g1", VOLUME, PLAIN);

        ManagedDrbd.Secret secret = files.secret("g1", VOLUME);
        for (String name : List.of("run/sfo-g1.tank.res", "data/g1/tank.1.secret")) {
            assertThat(root.resolve(name)).content().contains(secret.value());
            assertThat(Files.getPosixFilePermissions(root.resolve(name)))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
        assertThat(files.stub(VOLUME)).content().doesNotContain(secret.value(), "resource ");
        assertThat(new MirrorMessage.CreateReplica("a", "g1", VOLUME, Optional.of(secret), Optional.empty()).toString())
                .doesNotContain(secret.value());
    }

    @Test
    void aForeignFileIsNeitherOverwrittenNorRemoved() throws Exception {
        DrbdFiles files = files();
        Durable.write(files.stub(VOLUME), "theirs".getBytes(StandardCharsets.UTF_8));

        assertThatThrownBy(() -> files.publish("g1", VOLUME, PLAIN))
                .hasMessageContaining("was not written by this agent");
        files.unpublish(VOLUME);

        assertThat(files.stub(VOLUME)).hasContent("theirs");
    }

    @Test
    void theLocalSectionHasTheHostNameEvenIfThePeerIsNamedLikeIt() throws Exception {
        DrbdFiles files = files();
        assertThat(files.text(VOLUME, "b", files.secret("g1", VOLUME), PLAIN))
                .containsSubsequence("on \"b\"", "192.0.2.1:10809", "on \"b.peer\"", "192.0.2.2:10809");
    }

    @Test
    void onlyTheLocalDiskIsTheLayer() throws Exception {
        DrbdFiles files = files();
        var local = new DrbdFiles.Local(Optional.empty(), Optional.of(Path.of("/dev/dm-3")), true, Optional.empty());
        assertThat(files.text(VOLUME, "a", files.secret("g1", VOLUME), local))
                .containsSubsequence("fencing resource-and-stonith;", "/dev/dm-3", "/dev/sdc")
                .doesNotContain("/dev/sdb");
    }

    @Test
    void withSparesEachPairHasItsOwnSecretAndThePeerOutlastsTheAgent() throws Exception {
        DrbdFiles files = files();
        Volume three =
                VOLUME.withManagedDrbd(VOLUME.managedDrbd().map(drbd -> drbd.adding("c", "b", Optional.empty())));
        Set<String> secrets = new HashSet<>(Set.of(files.secret("g1", three).value()));
        for (String peer : List.of("b", "c")) {
            files.publish(
                    "g1", three, new DrbdFiles.Local(Optional.of(peer), Optional.empty(), false, Optional.empty()));
            secrets.add(Files.readString(root.resolve("run/sfo-g1.tank.res"))
                    .replaceAll("(?s).*shared-secret \"(\\w+).*", "$1"));
        }
        assertThat(secrets).hasSize(3).allMatch(secret -> secret.length() == 48);
        files.publish("g1", three, PLAIN);
        assertThat(files.publishedPeer(three)).contains("c");
        assertThat(root.resolve("run/sfo-g1.tank.res"))
                .content()
                .contains("192.0.2.3")
                .doesNotContain("192.0.2.2");
    }

    @Test
    void otherResourcesReserveTheirMinorsPortsAndDisks() {
        DrbdUsage usage = DrbdUsage.parse("""
                resource r0 {
                    on a { device /dev/drbd3 minor 3; disk /dev/sdd; address ipv6 [2001:db8::1]:7788; }
                }
                resource ours {
                    on a { device minor 100; disk /dev/sdb; address ipv4 192.0.2.1:10809; }
                }
                """, "ours");
        assertThat(usage).isEqualTo(new DrbdUsage(Set.of("r0"), Set.of(3), Set.of(7788), Set.of("/dev/sdd")));
    }
}
