package sfo.it.harness;

import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import sfo.agent.demo.Machine;
import sfo.agent.lab.NamespaceLab;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/** Where stories in namespaces can be played. */
public final class Labs {
    private Labs() {}

    /** Skips the story, and says why, where this machine can't make namespaces or lacks packages or one of these tools. */
    public static void assumePossible(String... tools) throws Exception {
        assumeThat(Machine.noNamespaces()).as("why not in namespaces").isEmpty();
        assumeThat(Machine.missingPackages()).as("missing packages").isEmpty();
        assumeThat(Stream.of(tools).filter(tool -> Exec.find(tool).isEmpty()))
                .as("missing tools")
                .isEmpty();
    }

    /** One of 64M that all reach by the same name, a link as those of /dev/disk are: below it, each has a device of its own. */
    public static String sharedDisk(NamespaceLab lab, List<String> appliances) throws IOException {
        Path disk = lab.folder().resolve("lun");
        try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "rw")) {
            file.setLength(64 << 20);
        }
        for (String appliance : appliances) {
            Path home = lab.folder().resolve(appliance);
            Path device = Files.createLink(home.resolve("lun"), disk);
            Files.createSymbolicLink(home.resolve("own-srv/lun"), device);
        }
        return "/srv/lun";
    }

    /** A service of that host, which answers when this returns: the agent only uses it. */
    public static void startZfs(NamespaceLab lab, String appliance) throws Exception {
        Exec exec = new Exec();
        Call call = Call.within(Duration.ofSeconds(20));
        String start = "mkdir -p /run/zfs && zfs-fuse --no-kstat-mount --max-arc-size 16 --pidfile /run/zfs/pid";
        exec.need(call, lab.inside(appliance, List.of("sh", "-c", start)), "");
        await("ZFS on " + appliance)
                .atMost(Duration.ofMinutes(2))
                .until(() -> exec.run(call, lab.inside(appliance, List.of("zpool", "list")), "")
                        .ok());
    }
}
