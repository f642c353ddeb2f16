package sfo.ops.volume.state;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.ops.api.HostException;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

@HostTest
class MirrorRecordTest {
    private final MirrorRecord blank = MirrorRecord.fresh("g1", on("/dev/new", "/dev/peer"));

    private static Volume on(String a, String b) {
        return new Volume(
                "tank",
                1 << 26,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                10809,
                Map.of("a", a, "b", b));
    }

    @Test
    void aNewReplicaIsNotOpenedOnTheDiskThatItReplaces() {
        assertThatThrownBy(() -> blank.refuseFormerDisk("a", on("/dev/old", "/dev/peer")))
                .isInstanceOf(HostException.class);
    }

    @Test
    void anotherMembersDiskMayChange() {
        assertThatCode(() -> blank.refuseFormerDisk("a", on("/dev/new", "/dev/other")))
                .doesNotThrowAnyException();
    }

    @Test
    void aReplicaWithDataMayBeRenamed() {
        MirrorRecord written = blank.in(Sync.LOST, Instant.EPOCH);

        assertThatCode(() -> written.refuseFormerDisk("a", on("/dev/renamed", "/dev/peer")))
                .doesNotThrowAnyException();
    }
}
