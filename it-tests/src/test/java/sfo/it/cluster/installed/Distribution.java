package sfo.it.cluster.installed;

import java.nio.file.Path;
import sfo.it.cluster.Shell;
import sfo.it.cluster.machine.UserModeLinux;

/** The files that the Maven profile {@code dist} builds. */
public final class Distribution {
    static final Path CHECKOUT = UserModeLinux.TARGET.resolve("../..").normalize();

    private static final String VERSION = Shell.LOCAL
            .output("sed", "-n", "s|^  <version>\\(.*\\)</version>|\\1|p", CHECKOUT + "/pom.xml")
            .strip();

    public static final Path PACKAGE = CHECKOUT.resolve("agent/target/simple-failover_" + VERSION + "_amd64.deb");

    private Distribution() {}

    /** What apt would download with the package. The machines reach no mirror, so their image has it already. */
    static String dependencies() {
        return Shell.LOCAL.output("dpkg-deb", "--show", "--showformat=${Depends}, ${Recommends}", PACKAGE.toString());
    }
}
