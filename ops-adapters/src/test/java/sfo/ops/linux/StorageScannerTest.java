package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.Samples;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.Scripts;

/** Uses the output of the DRBD 9.22 utilities and of zfs-fuse. */
@Timeout(180)
@HostTest
class StorageScannerTest {
    private static final String RESOURCES = """
            'drbdadm sh-resources') printf 'web-1\\nweb-2\\nweb-3\\nweb-4\\nweb-5\\n' ;;
            'drbdsetup events2'*) cat <<END
            exists resource name:web-1 role:Secondary suspended:no write-ordering:flush
            exists connection name:web-1 peer-node-id:0 conn-name:peer connection:Connected role:Secondary congested:no
            exists device name:web-1 volume:0 minor:1 disk:UpToDate size:65496 read:0 written:70005 al-writes:8
            exists peer-device name:web-1 peer-node-id:0 conn-name:peer volume:0 replication:Established peer-disk:UpToDate
            exists resource name:web-2 role:Primary suspended:no write-ordering:flush
            exists device name:web-2 volume:0 minor:2 disk:UpToDate size:1024 read:0 written:70005 al-writes:8
            exists resource name:web-3 role:Secondary suspended:no write-ordering:flush
            exists device name:web-3 volume:0 minor:3 disk:UpToDate size:1024 read:0 written:70005 al-writes:8
            exists device name:web-3 volume:1 minor:4 disk:UpToDate size:1024 read:0 written:70005 al-writes:8
            exists resource name:web-5 role:Secondary suspended:no write-ordering:flush
            exists device name:web-5 volume:0 minor:5 disk:UpToDate size:1024 read:0 written:70005 al-writes:8
            exists -
            END
            ;;
            """;
    private static final String POOLS = "'zpool list'*) printf 'tank\\t1.50G\\tONLINE\\n' ;;\n";

    private final Exec exec = new Exec();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path folder;

    /**
     * @param cases shell case branches that match the whole command line */
    private List<StorageView> found(String cases, Call call) throws IOException {
        Path script = folder.resolve("tool");
        Scripts.write(script, "#!/bin/sh\ncase \"$*\" in\n" + cases + "esac\n");
        return new StorageScanner(exec, List.of(script.toString()), folder.resolve("mirrors"))
                .list(kind -> !kind.equals(Volume.SUBVOLUME), call);
    }

    private static StorageView of(String kind, List<StorageView> found) {
        return found.stream().filter(one -> one.kind().equals(kind)).findFirst().orElseThrow();
    }

    @Test
    void listsResourcesAndWhyTheyCannotFailOver() throws Exception {
        List<StorageView> found = found(RESOURCES + POOLS, call());
        assertThat(found).extracting(StorageView::kind).containsExactly("drbd:", "mirror:", "zpool:");
        assertThat(of("drbd:", found).found())
                .containsExactly(
                        new FoundView("drbd:web-1", 65496 << 10, "", "Secondary, UpToDate, Connected", "", false),
                        new FoundView(
                                "drbd:web-2",
                                1 << 20,
                                "",
                                "Primary, UpToDate, StandAlone",
                                "the resource is in use on this appliance; unmount it, then run: drbdadm secondary web-2",
                                false),
                        new FoundView(
                                "drbd:web-3",
                                1 << 20,
                                "",
                                "Secondary, UpToDate, StandAlone",
                                "the resource has several volumes; expected exactly one",
                                false),
                        new FoundView(
                                "drbd:web-4",
                                0,
                                "",
                                "down",
                                "the resource is down, so its size is unknown; run: drbdadm up web-4",
                                false),
                        new FoundView(
                                "drbd:web-5",
                                1 << 20,
                                "",
                                "Secondary, UpToDate, StandAlone",
                                "the replicas are out of sync or disconnected; run: drbdadm adjust web-5",
                                false));
        assertThat(of("zpool:", found).found())
                .extracting(FoundView::name, FoundView::bytes, FoundView::state)
                .containsExactly(tuple("zpool:tank", 3L << 29, "online"));
    }

    @Test
    void aHungToolDoesNotHideOtherStorage() throws Exception {
        List<StorageView> found = found("'drbdadm sh-resources') sleep 1000 ;;\n" + POOLS, call(3));
        // Which command times out depends on the machine's speed.
        assertThat(of("drbd:", found).trouble())
                .containsPattern("timed out while running .*drbdadm sh-resources|timed out.* grep drbd");
        assertThat(of("zpool:", found).found()).hasSize(1);
    }

    @Test
    void garbageAndErrorsAreShown() throws Exception {
        List<StorageView> found = found(
                "'drbdadm sh-resources') echo 'segfault at 0' ;;\n'zpool list'*) echo 'tank is fine' ;;\n", call());
        assertThat(of("drbd:", found).trouble()).contains("\"segfault at 0\"; expected the name of a resource");
        assertThat(of("zpool:", found).trouble()).contains("\"tank is fine\"; expected a name, a size");
        found = found("""
                'drbdadm sh-resources') echo 'r0.res:1: Parse error' >&2; exit 10 ;;
                'zpool list'*) echo 'no pools available' ;;
                """, call());
        assertThat(of("drbd:", found).trouble()).contains("exited with 10: r0.res:1: Parse error");
        assertThat(of("zpool:", found)).isEqualTo(new StorageView("zpool:", List.of(), ""));
        found = found("'drbdadm sh-resources') echo r0 ;;\n'drbdsetup'*) echo 'exists device disk' ;;\n", call());
        assertThat(of("drbd:", found).found()).extracting(FoundView::state).containsExactly("down");
    }

    @Test
    void mirrorsAreFoundByTheirRecords() throws Exception {
        Volume volume = Samples.volume("tank", 16 << 20, Volume.FileSystem.XFS);
        Path records = folder.resolve("mirrors").resolve("g1");
        new RecordFile("g1", "tank", records).save(MirrorRecord.fresh("g1", volume));
        assertThat(of("mirror:", found("", call())).found())
                .containsExactly(new FoundView("mirror:g1/tank", 16 << 20, "xfs", "idle, new", "", true));
        Files.writeString(records.resolve("tank.json"), "{");
        assertThat(of("mirror:", found("", call())).trouble()).contains("the record of volume tank");
    }
}
