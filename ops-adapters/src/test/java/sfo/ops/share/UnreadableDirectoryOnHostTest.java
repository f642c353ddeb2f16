package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/** A client must not take the files that a failed disk hides for deleted. */
@HostTest
class UnreadableDirectoryOnHostTest extends Sandbox {
    /** More than the kernel reads ahead. */
    private static final int FILES = 3000;

    /** Runs in a mount namespace of its own, so that no other test can copy the mount and keep its cache alive. */
    private static final String FILL = "mount $0 vol; mkdir -p vol/data/many; cd vol/data/many; "
            + "seq -f file-%g $1 | xargs touch; cd ../../..; umount vol";

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "ganesha.nfsd", "nfs-ls");

    private List<Exec.Output> listBySmbAndNfs() {
        return List.of(
                host.client("smbclient", "-s/dev/null", "-U%", "//" + ADDRESS + "/s", "-c", "ls many/*"),
                host.client("nfs-ls", "nfs://" + ADDRESS + "/n/many?version=4"));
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
        sh("unshare --mount sh -ec \"$0\" $1 $2; mount -o noatime $1 vol", FILL, device, FILES);
        atEnd(() -> run("umount", "--lazy", host.volume));
        atEnd(host::killServers);
        host.serveSmb(ServerSettings.DEFAULT, List.of(Samples.smb("s", 1, "")));
        host.serveMixedNfs(ServerSettings.DEFAULT, Samples.nfs("n", 2, ""));
        host.open();
        sh(namesCached ? "ls -f vol/data/many" : "stat vol/data/many");

        disk.failReads();
        for (Exec.Output listing : listBySmbAndNfs()) {
            assertThat(listing.exit())
                    .as("the exit code of a listing of %d files", files(listing))
                    .isNotZero();
        }

        disk.repair();
        for (Exec.Output listing : listBySmbAndNfs()) {
            assertThat(listing.exit()).as("%s", listing.err()).isZero();
            assertThat(files(listing)).isEqualTo(FILES);
        }
    }
}
