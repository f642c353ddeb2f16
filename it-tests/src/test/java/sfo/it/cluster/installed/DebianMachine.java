package sfo.it.cluster.installed;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import sfo.it.cluster.NamespaceCluster;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.machine.UserModeLinux;

/** Boots a copy of a disk image built by {@code it-tests/bin/machine-image}. The console shows the systemd journal. */
final class DebianMachine extends UserModeLinux {
    private static final int MEMORY_MEBIBYTES = 1024;

    private @Nullable Image image;

    private record Image(String kernelSystem, String disk) {}

    DebianMachine(NamespaceCluster cluster, String name) {
        super(cluster, name, cluster.spec.number(name), MEMORY_MEBIBYTES);
        Unchecked.run(() -> {
            try (InputStream in = DebianMachine.class.getResourceAsStream("init.sh")) {
                Files.copy(in, home().resolve("init.sh"), StandardCopyOption.REPLACE_EXISTING);
            }
        });
    }

    private Image image() {
        if (image == null) {
            List<String> paths = Distribution.buildImage("machine-image");
            image = new Image(paths.get(0), paths.get(1));
        }
        return image;
    }

    /**
     * Runs the user-mode kernel with the /usr of its Debian release, whose C library it needs. The launcher runs once
     * before the bind mount, to build the library that it preloads.
     */
    @Override
    protected List<String> kernel() {
        String script = "\"$1\" --version >/dev/null; mount --bind \"$0/usr\" /usr; exec \"$@\"";
        return Stream.concat(
                        Stream.of("unshare", "--mount", "sh", "-ec", script, image().kernelSystem()),
                        super.kernel().stream())
                .toList();
    }

    @Override
    protected List<String> root() {
        return Stream.concat(
                        super.root().stream(),
                        Stream.of(
                                "ubd0=" + home().resolve("root.cow") + "," + image().disk(),
                                "loglevel=7",
                                "net.ifnames=0",
                                "pty.legacy_count=0",
                                "systemd.journald.forward_to_console=1"))
                .toList();
    }
}
