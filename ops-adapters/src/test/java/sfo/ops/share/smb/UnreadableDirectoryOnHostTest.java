package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/** A client must not take the files that a failed disk hides for deleted. */
@HostTest
class UnreadableDirectoryOnHostTest extends Sandbox {
    /** More than the kernel reads ahead. */
    private static final int FILES = 3000;

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient");

    private Exec.Output list() {
        return host.client("smbclient", "-s/dev/null", "-U%", "//" + ServerHost.ADDRESS + "/s", "-c", "ls many/*");
    }

    private static long files(Exec.Output listing) {
        return listing.out().lines().filter(line -> line.contains("file-")).count();
    }

    /** @param namesCached whether only the files' inodes are unreadable, and not the directory */
    @ParameterizedTest
    @CsvSource({"ext4,false", "ext4,true", "xfs,false", "xfs,true", "btrfs,false", "btrfs,true"})
    void aListingIsCompleteOrFails(String fileSystem, boolean namesCached) throws Exception {
        SimulatedDisk disk = simulatedDisk(320L << 20);
        String device = disk.attachDevice(argv -> argv);
        mkfs(fileSystem, device);
        sh("""
                mount $0 vol
                mkdir -p vol/data/many
                (cd vol/data/many; seq -f file-%g $1 | xargs touch)
                umount vol
                mount -o noatime $0 vol
                """, device, FILES);
        atEnd(() -> run("umount", "--lazy", host.volume));
        atEnd(host::killServers);
        host.serveSmb(ServerSettings.DEFAULT, List.of(Samples.smb("s", 1, "")));
        host.open();
        sh(namesCached ? "ls -f vol/data/many" : "stat vol/data/many");

        disk.failReads();
        Exec.Output failed = list();
        assertThat(files(failed)).isLessThan(FILES);
        assertThat(failed.exit())
                .as("the exit code of a listing of %d files", files(failed))
                .isNotZero();

        disk.repair();
        Exec.Output repaired = list();
        assertThat(repaired.exit()).as("%s", repaired.err()).isZero();
        assertThat(files(repaired)).isEqualTo(FILES);
    }
}
