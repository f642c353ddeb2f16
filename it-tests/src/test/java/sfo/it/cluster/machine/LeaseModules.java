package sfo.it.cluster.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.ops.exec.Exec;

/** The nftables families that the isolation lease needs, and that Debian's user-mode kernel lacks. */
public final class LeaseModules {
    private static final String DIRECTORY = System.getProperty(
            "sfo.modules", UserModeLinux.TARGET.resolve("kernel-modules").toString());

    private LeaseModules() {}

    /**
     * Installs the modules on the cluster's machines. Call it before the first boot. The first call builds the modules
     * from Debian's kernel source.
     */
    public static void install(Cluster cluster) {
        List<String> build = List.of(
                UserModeLinux.TARGET.resolveSibling("bin/kernel-modules").toString(), DIRECTORY);
        for (Node node : cluster.nodes()) {
            if (node instanceof MachineNode machine) {
                assertThat(Shell.LOCAL.exec(Duration.ofMinutes(10), build, ""))
                        .matches(Exec.Output::ok, "a successful build");
                machine.atBoot("mount --bind '" + DIRECTORY + "/lib/modules' /lib/modules");
            }
        }
    }
}
