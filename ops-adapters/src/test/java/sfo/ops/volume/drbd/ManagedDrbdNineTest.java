package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.facts.DrbdFindings;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.Internals;

/**
 * A managed resource on DRBD 9. The real drbdmeta writes the metadata, and the real drbdadm translates each command in a dry
 * run. The kernel's status is scripted, because the test machines have DRBD 8.4 only.
 */
@HostTest
class ManagedDrbdNineTest extends Sandbox {
    private static final Claim CLAIM = new Claim(2, "b", "0123");
    private static final String STATUS = """
        exists resource name:sfo-g1.tank role:%s suspended:no
        exists connection name:sfo-g1.tank peer-node-id:1 conn-name:b connection:%s role:Secondary
        exists device name:sfo-g1.tank volume:0 minor:100 disk:UpToDate size:32768
        exists peer-device name:sfo-g1.tank peer-node-id:1 volume:0 replication:Established peer-disk:UpToDate out-of-sync:8
        """;

    private final String disk = loopDevice("disk", 40 << 20);
    private final Volume volume = Samples.volume(
                    "tank", 32 << 20, Volume.FileSystem.EXT4, Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"))
            .withManagedDrbd(Optional.of(new ManagedDrbd("9", 100, Map.of("a", disk, "b", "/dev/sdc"), false)));
    private final List<String> commands = new ArrayList<>();
    private String peerAddress = "127.0.0.2";
    private String status = STATUS.formatted("Secondary", "Connecting");
    private DrbdMirror mirror;
    private Object side;

    @BeforeEach
    void create() throws Exception {
        require("drbdadm", "drbdmeta");
        DrbdFiles files = new DrbdFiles(
                "a",
                () -> Map.of("a", "127.0.0.1", "b", peerAddress),
                0,
                false,
                dir.resolve("data"),
                dir.resolve("etc"),
                dir.resolve("run"),
                Files.writeString(dir.resolve("driver"), "version: 9.2.0"));
        Files.writeString(dir.resolve("drbd.conf"), "global { usage-count no; } include \"etc/*.res\";");
        files.generateSecret("g1", volume);
        mirror = new DrbdMirror(files, "a", new Exec(this::script));
        // Stop the mirror's background watcher, which would race with the scripted answers.
        mirror.close();
        side = Internals.volume(mirror, "g1", "tank");
    }

    private List<String> script(List<String> argv) {
        if (argv.contains("get-gi")) {
            return List.of("echo", "F245:0000:0000:0000:1:1");
        }
        if (argv.get(0).equals("drbdadm")) {
            String translated = argv.contains("create-md") || argv.contains("adjust") || argv.contains("suspend-io")
                    ? String.join(" ", argv)
                    : dryRun(argv.subList(1, argv.size()));
            commands.add(translated.strip());
            return List.of("printf", "%s", argv.contains("--dry-run") ? translated : "");
        }
        return argv.contains("hex") ? argv : List.of("printf", "%s", argv.contains("events2") ? status : "");
    }

    private String dryRun(List<String> arguments) {
        return run(Stream.concat(
                        Stream.of(
                                "env", "DRBD_DRIVER_VERSION_OVERRIDE=9.2.0", "drbdadm", "-d", "-c", dir + "/drbd.conf"),
                        arguments.stream())
                .toList());
    }

    /** Leaves the metadata as the kernel does after an attach. */
    private void attachedAs(int nodeId, Role role) throws Exception {
        sh("""
        meta() { drbdmeta --force - v09 $0 internal "$@"; }
        meta create-md 1
        meta dump-md | sed "s/^node-id -1/node-id $1/" >dump
        meta restore-md dump
        """, disk, nodeId);
        Internals.of(side, RecordFile.class)
                .save(MirrorRecord.fresh("g1", volume).under(CLAIM).as(role, Sync.REPLICATING, Instant.now()));
        Internals.of(side, DrbdLink.class).publish(volume);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void keepsTheNodeIdOfItsMetadataBesideAnyPeer(int id) throws Exception {
        attachedAs(id, Role.SECONDARY);
        for (int host = 2; host < 6; host++) {
            peerAddress = "127.0.0." + host;
            Internals.of(side, DrbdLink.class).publish(volume);
            assertThat(dryRun(List.of("up", "all")))
                    .contains(
                            "new-resource sfo-g1.tank " + id + " --auto-promote=no",
                            "new-peer sfo-g1.tank " + (1 - id));
        }
    }

    @ParameterizedTest
    @CsvSource({"9.2.14, false", "9.3.0, true", "9.10.1, true"})
    void aPauseNeverFreezesTheFileSystem(String version, boolean hasOption) throws Exception {
        Files.writeString(dir.resolve("driver"), "version: " + version + " (api:2/proto:118-124)\n");
        attachedAs(0, Role.PRIMARY);
        Internals.of(side, RecordFile.class)
                .save(Internals.of(side, RecordFile.class).need().linked("link", "", Optional.empty()));
        status = STATUS.formatted("Primary", "Connected");
        mirror.endLink("g1", volume, "link", Optional.of(() -> commands.add("paused")), call());
        assertThat(commands)
                .containsSubsequence(
                        "drbdadm " + (hasOption ? "-- --bdev-freeze=no " : "") + "suspend-io sfo-g1.tank", "paused");
    }

    @Test
    void aReplicaYieldsOnlyTheIdOfItsPrimary() throws Exception {
        attachedAs(0, Role.SECONDARY);
        Target target = mirror.openTarget("g1", volume, CLAIM, false, call());
        assertThat(target.nodeId()).contains(0);
        mirror.targetBegins("g1", volume, CLAIM, target.withNodeId(1), call());
        assertThat(commands).noneMatch(command -> command.contains("create-md"));

        status = STATUS.formatted("Secondary", "StandAlone");
        mirror.targetBegins("g1", volume, CLAIM, target.withNodeId(0), call());
        assertThat(commands).anyMatch(command -> command.contains("create-md"));
        assertThat(dryRun(List.of("up", "all"))).contains("new-resource sfo-g1.tank 1");
    }

    @Test
    void aFormerPrimaryDiscardsItsWritesAtTheAddressOfItsNewPeer() throws Exception {
        attachedAs(0, Role.SECONDARY);
        status = STATUS.formatted("Secondary", "StandAlone");
        peerAddress = "127.0.0.3";
        Internals.of(side, DrbdLink.class)
                .discardOwnWrites(
                        volume,
                        Internals.of(side, Drbdadm.class).status(volume, call()).orElseThrow(),
                        call());
        assertThat(String.join("\n", commands))
                .containsSubsequence(
                        "del-peer",
                        "new-peer",
                        "--shared-secret",
                        "new-path",
                        peerAddress,
                        "connect",
                        "--discard-my-data");
    }

    @ParameterizedTest
    @CsvSource({"disabled,true", "/sbin/drbdadm,false"})
    void aModuleThatRunsNoHandlerIsReported(String helper, boolean reported) {
        assertThat(new DrbdFindings("g1", volume).handlerOff(helper + "\n").isPresent())
                .isEqualTo(reported);
    }

    @Test
    void aPrimaryAsksOnlyForItsOwnId() throws Exception {
        attachedAs(1, Role.PRIMARY);
        status = STATUS.formatted("Primary", "Connecting");
        List<Integer> yielded = new ArrayList<>();
        Mirror.OtherSide replica = new Mirror.OtherSide() {
            @Override
            public void begins() {}

            @Override
            public void yieldNodeId(int id) {
                yielded.add(id);
            }
        };
        Target target = new Target("tank", peerAddress, volume.port(), "session");
        for (Target offered : List.of(target, target.withNodeId(0), target.withNodeId(1))) {
            mirror.connect("g1", volume, CLAIM, offered, false, replica, call());
        }
        assertThat(yielded).containsExactly(1);
    }

    @Test
    void copiesTheDifferencesOfAVerifyWithoutReconnecting() throws Exception {
        attachedAs(0, Role.PRIMARY);
        status = STATUS.formatted("Primary", "Connected");
        assertThat(mirror.state("g1", volume, call()).has(MirrorState.Hold.STALE))
                .isFalse();
        String copy = "drbdsetup invalidate-remote sfo-g1.tank 1 0 --reset-bitmap=no";
        assertThat(commands).as("before the marked blocks are screened").doesNotContain(copy);

        var verification = mirror.verification("g1", volume).orElseThrow();
        assertThat(verification.held()).isPositive();
        verification.release(verification.held());
        assertThat(mirror.state("g1", volume, call()).has(MirrorState.Hold.STALE))
                .isFalse();
        assertThat(commands).contains(copy);
    }
}
