package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.commands.DrbdFailureHandler;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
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

    /** A freeze ends at the script's first pause, as when DRBD ends it by itself. */
    private static final String RUN = """
            cd "$0"
            echo '[ /dev/stderr -ef /dev/null ] || touch awaited; cat status' >drbdsetup
            echo 'grep -q fencing status && touch thawed' >drbdadm
            printf %s 'touch cut; sed -i -E "s/(connection|cs):[A-Za-z]*/\\1:StandAlone/" status driver' >>drbdadm
            echo 'sed -i "s/suspended:.*fencing/suspended:no-data/" status' >sleep
            chmod +x drbdsetup drbdadm sleep
            # The pipe stays open until the script's background job has ended.
            PATH=$PWD:$PATH sh "$1" 3>&1 | cat
            """;

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({
        "Primary,   no,      Connected,  UpToDate,     true,  DETACHED,     false",
        "Primary,   no,      Connected,  UpToDate,     false, FAILED_ALONE, true",
        "Primary,   no,      Connected,  Inconsistent, true,  FAILED_ALONE, true",
        "Primary,   no,      Connecting, DUnknown,     false, FAILED_ALONE, true",
        "Primary,   no-data, Connecting, DUnknown,     false, FAILED_ALONE, true",
        "Primary,   fencing, Connecting, DUnknown,     false, FAILED_ALONE, true",
        "Primary,   'no-data,fencing', Connecting, DUnknown, false, FAILED_ALONE, true",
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
        for (boolean version9 : List.of(false, true)) {
            Path root = Files.createDirectory(folder.resolve(version9 ? "9" : "8"));
            Files.writeString(
                    root.resolve("driver"),
                    version9
                            ? "version: 9.2.0\n"
                            : """
            version: 8.4.11 (api:1/proto:86-101)
            10: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----
            100: cs:%s ro:%s/Secondary ds:Failed/%s C %s-----
            """.formatted(connection, role, peerDisk, suspended.equals("no") ? "r" : "s"));
            Files.writeString(
                    root.resolve("status"), STATUS.formatted(role, suspended, connection, "Failed", peerDisk));
            assertThat(runHandler(root, sameLink))
                    .containsExactlyElementsOf(Stream.ofNullable(marker).toList());
            assertThat(Files.exists(root.resolve("cut"))).isEqualTo(cut);
            assertThat(root.resolve("thawed")).as("a disconnect ends a freeze").doesNotExist();
            assertThat(Files.exists(root.resolve("awaited")))
                    .as("waiting for drbdsetup deadlocks on DRBD 8.4")
                    .isEqualTo(version9);
        }
    }

    /** Returns the markers that the script has set. */
    private static List<Marker> runHandler(Path root, boolean sameLink) throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket server = new ServerSocket(0, 5, loopback);
                Socket link = new Socket(loopback, server.getLocalPort())) {
            Volume volume = volumeOn(server.getLocalPort());
            Exec exec = new Exec();
            DrbdFiles files = new DrbdFiles("a", Map::of, 0, false, root, root, root, root.resolve("driver"));
            RecordFile file = new RecordFile("g1", "tank", root);
            DrbdFailureHandler handler = new DrbdFailureHandler(files, file, volume);
            handler.publish();
            String equal = STATUS.formatted("Primary", "no", "Connected", "UpToDate", "UpToDate");
            handler.follow(DrbdEvents.parse(equal).orElseThrow(), handler.sockets());
            if (!sameLink) {
                link.shutdownOutput();
            }
            exec.need(
                    Call.within(Duration.ofSeconds(60)),
                    "sh",
                    "-c",
                    RUN,
                    root.toString(),
                    files.handlerFile(volume).toString());

            return Stream.of(Marker.values())
                    .filter(it -> file.marker(it).isSet())
                    .toList();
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
                        Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"))
                .withManagedDrbd(
                        Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/sdb", "b", "/dev/sdb"), false)));
    }
}
