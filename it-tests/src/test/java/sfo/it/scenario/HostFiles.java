package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;

/** Prepares and inspects files and devices on appliances with real servers. */
public final class HostFiles {
    /** The content of every file named {@code letter}. */
    static final String LETTER = "kept\n";

    private static final long SMALLEST_VOLUME = 96L << 20;

    private HostFiles() {}

    /** Writes the file {@code letter} to a directory, which is absolute or relative to the first volume. */
    static void writeLetter(Node node, String directory) {
        node.sh("cd %s; mkdir -p %2$s; cd %2$s; echo kept >letter; sync -f .".formatted(Cluster.TANK, directory));
    }

    /** Reads the letter through the share {@code s} and the export {@code n}. */
    static void assertLetterServed(Cluster cluster) {
        assertThat(StockClients.of(cluster).smbRead("s", "letter")).isEqualTo(LETTER);
        assertThat(StockClients.of(cluster).nfsRead("n", "letter")).isEqualTo(LETTER);
    }

    static void awaitLetterServed(Cluster cluster, String share, String export) {
        StockClients clients = StockClients.of(cluster);
        Wait.until("SMB serves the letter", () -> clients.smbRead(share, "letter"), LETTER::equals);
        Wait.until("NFS serves the letter", () -> clients.nfsRead(export, "letter"), LETTER::equals);
    }

    /** Starts a {@code sleep} whose working directory is on the first volume, and returns its process ID. */
    static String occupyVolume(Node node) {
        String script = "cd " + Cluster.TANK + "; sleep 600 </dev/null >/dev/null 2>&1 & echo $!";
        return node.sh(script).strip();
    }

    /** The built-in mirror's default backing of the first volume. */
    static Path backingFile(Node node) {
        return node.data().resolve("mirror/volumes/demo/tank.img");
    }

    /** A new, empty block device that every appliance on this machine's kernel sees. */
    static String loopDevice(Cluster cluster, int mebibytes) {
        String device = Shell.LOCAL
                .sh("file=$(mktemp -p '%s'); truncate -s %dM \"$file\"; losetup --find --show \"$file\""
                        .formatted(cluster.folder(), mebibytes))
                .strip();
        cluster.closeAtEnd(() -> Shell.LOCAL.output("losetup", "--detach", device));
        return device;
    }

    /**
     * Gives each appliance a private copy of /etc from its next boot on, so that appliances do not share user accounts.
     */
    public static void separateEtc(Cluster cluster) {
        for (Node node : cluster.nodes()) {
            Shell.LOCAL.output("cp", "-a", "--one-file-system", "/etc", node.home() + "/own-etc");
        }
    }

    /** Writes a line to a file that only its owner can read. */
    static Path secretFile(Path file, String secret) {
        return Unchecked.get(() -> Files.setPosixFilePermissions(
                Files.writeString(file, secret + "\n"), PosixFilePermissions.fromString("rw-------")));
    }

    /** Searches journals, logs, backups and settings, but not volumes. Paths are relative to the cluster's directory. */
    static List<String> filesContaining(Cluster cluster, String secret) throws IOException {
        try (Stream<Path> all = Files.walk(cluster.folder())) {
            return all.filter(file -> Files.isRegularFile(file) && contains(file, secret))
                    .map(file -> cluster.folder().relativize(file).toString())
                    .toList();
        }
    }

    private static boolean contains(Path file, String secret) {
        try {
            return Files.size(file) < SMALLEST_VOLUME
                    && Files.readString(file, StandardCharsets.ISO_8859_1).contains(secret);
        } catch (IOException gone) {
            return false;
        }
    }

    /**
     * Wraps rsync so that a call with matching arguments creates {@code /run/held} and waits until that file is
     * deleted. If the file already exists, the call does not wait.
     */
    static void holdRsync(Node node, String pattern) {
        node.sh("""
    cd %s; cp /usr/bin/rsync real-rsync
    cat >rsync <<'END'
    #!/bin/sh
    case "$*" in *%s*) [ -e /run/held ] || { : >/run/held; while [ -e /run/held ]; do sleep 0.3; done; };; esac
    exec %1$s/real-rsync "$@"
    END
    chmod +x rsync; mount --bind rsync /usr/bin/rsync
    """.formatted(node.home(), pattern));
    }
}
