package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** Runs the real script on a real TCP connection. DRBD's two commands are stand-ins. */
@HostTest
class DrbdFailureHandlerTest {
    private static final String STATUS = """
            exists resource name:sfo-g1.tank role:%s suspended:%s
            exists connection name:sfo-g1.tank connection:%s role:Secondary
            exists device name:sfo-g1.tank volume:0 minor:100 disk:%s
            exists peer-device name:sfo-g1.tank replication:Established peer-disk:%s
            """;

    /** A freeze lasts for one reading of the status, as when DRBD ends it by itself. */
    private static final String RUN = """
            cd "$0"
            printf '#!/bin/sh\\ncat status; sed -i s/suspended:fencing/suspended:no/ status' >drbdsetup
            printf '#!/bin/sh\\ntouch cut; sed -i "s/connection:[A-Za-z]*/connection:StandAlone/" status' >drbdadm
            chmod +x drbdsetup drbdadm
            # The pipe stays open until the script's background job has ended.
            PATH=$PWD:$PATH sh "$1" 3>&1 | cat
            """;

    @TempDir
    Path root;

    @ParameterizedTest
    @CsvSource({
        "Primary,   no,      Connected,  UpToDate,     true,  DETACHED,     false",
        "Primary,   no,      Connected,  UpToDate,     false, FAILED_ALONE, true",
        "Primary,   no,      Connected,  Inconsistent, true,  FAILED_ALONE, true",
        "Primary,   no,      Connecting, DUnknown,     false, FAILED_ALONE, true",
        "Primary,   fencing, Connecting, DUnknown,     false, FAILED_ALONE, true",
        "Secondary, no,      Connected,  UpToDate,     true,  ,             false"
    })
    void aPrimaryContinuesOnlyOnTheLinkThatWasSeenUpToDate(
            String role,
            String suspended,
            String connection,
            String peerDisk,
            boolean sameLink,
            Marker marker,
            boolean cut)
            throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket server = new ServerSocket(0, 5, loopback);
                Socket link = new Socket(loopback, server.getLocalPort())) {
            Volume volume = volumeOn(server.getLocalPort());
            Exec exec = new Exec();
            DrbdFiles files = new DrbdFiles("a", Map::of, 0, false, root, root, root, root.resolve("driver"));
            DrbdVolume side = new DrbdVolume(
                    exec, new RecordFile("g1", "tank", root), DiskIdFile.of(root, "g1", "tank"), Optional.of(files));
            DrbdFailureHandler handler = new DrbdFailureHandler(side, volume);
            handler.publish();
            String equal = STATUS.formatted(role, "no", "Connected", "UpToDate", "UpToDate");
            handler.follow(DrbdEvents.parse(equal).orElseThrow(), handler.sockets());
            if (!sameLink) {
                link.shutdownOutput();
            }

            Files.writeString(
                    root.resolve("status"), STATUS.formatted(role, suspended, connection, "Failed", peerDisk));
            exec.need(
                    Call.within(Duration.ofSeconds(60)),
                    "sh",
                    "-c",
                    RUN,
                    root.toString(),
                    files.handlerFile(volume).toString());

            assertThat(Stream.of(Marker.values()).filter(it -> side.marker(it).isSet()))
                    .containsExactlyElementsOf(Stream.ofNullable(marker).toList());
            assertThat(Files.exists(root.resolve("cut"))).isEqualTo(cut);
        }
    }

    private static Volume volumeOn(int port) {
        return new Volume(
                "tank",
                64 << 20,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                port,
                Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"));
    }
}
