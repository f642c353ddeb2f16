package sfo.agent.demo;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Architecture;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.packages.Apt;

/** Checks whether this machine can run a lab in namespaces, and installs missing packages. */
public final class Machine {
    private static final Exec EXEC = new Exec();

    /** The Debian packages that the lab's agents and clients need. */
    private static final List<String> PACKAGES = List.of(
            "iproute2",
            "util-linux",
            "mount",
            "procps",
            "e2fsprogs",
            "nftables",
            "qemu-utils",
            "qemu-system-common",
            "qemu-block-extra",
            "samba",
            "smbclient",
            "nfs-ganesha",
            "nfs-ganesha-vfs",
            "dbus",
            "rpcbind",
            "netbase",
            "libnfs-utils");

    private Machine() {}

    /** The Debian packages for a lab in namespaces. They include the compiler if this build was made without one. */
    static List<String> packages() {
        return Bundled.isBuilt()
                ? PACKAGES
                : Stream.concat(PACKAGES.stream(), Stream.of("gcc", "libc6-dev"))
                        .toList();
    }

    /**
     * Compiles the C libraries if the checkout was built without a C compiler. Agents started afterwards can use them.
     */
    static void completeBuild(Consumer<String> say) throws IOException {
        if (Bundled.isBuilt()) {
            return;
        }
        Path jar = Path.of(URI.create(Bundled.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString()));
        Path script = jar.resolveSibling("../src/main/c/add-to-jar.sh").normalize();
        if (!Files.exists(script)) {
            throw new IOException(jar + " has no C libraries for this processor");
        }
        say.accept("Compiling the C libraries");
        try {
            String architecture = Architecture.current().orElseThrow().debianName();
            EXEC.need(
                    Call.within(Duration.ofMinutes(10)),
                    script.toString(),
                    System.getProperty("java.home"),
                    jar.toString(),
                    architecture);
        } catch (HostException e) {
            throw new IOException("cannot compile the C libraries: " + e.getMessage(), e);
        }
    }

    /** Why this machine cannot run appliances in namespaces, even with all packages installed; empty if it can. */
    public static Optional<String> noNamespaces() {
        if (Architecture.current().isEmpty()) {
            return Optional.of(Architecture.unsupported());
        }
        try {
            Object uid = Files.getAttribute(Path.of("/proc/self"), "unix:uid");
            if (!uid.equals(0)) {
                return Optional.of("namespaces need root, and the current user id is " + uid);
            }
            if (!Files.exists(Path.of("/dev/fuse"))) {
                return Optional.of("/dev/fuse does not exist");
            }
            if (Exec.find("unshare").isEmpty()) {
                return Optional.of("unshare is not installed");
            }
            Exec.Output output = EXEC.run(
                    Call.within(Duration.ofSeconds(10)),
                    "unshare",
                    "--mount",
                    "--net",
                    "--pid",
                    "--fork",
                    "--mount-proc",
                    "true");
            return output.ok()
                    ? Optional.empty()
                    : Optional.of(
                            "namespaces are not allowed here: " + output.err().strip());
        } catch (IOException | HostException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * The Debian packages that must still be installed for a lab in namespaces.
     *
     * @throws IOException if the machine has no dpkg
     */
    public static List<String> missingPackages() throws IOException {
        try {
            return new Apt(EXEC, Path.of("/")).missing(packages());
        } catch (HostException e) {
            throw new IOException("cannot query Debian packages: " + e.getMessage(), e);
        }
    }

    /** Announces and installs the packages. */
    static void install(List<String> packages, Consumer<String> say) throws IOException {
        List<String> argv = new ArrayList<>(List.of(
                "env",
                "DEBIAN_FRONTEND=noninteractive",
                "apt-get",
                "install",
                "-y",
                "--no-install-recommends",
                "--no-remove"));
        argv.addAll(packages);
        say.accept("Installing packages: " + String.join(" ", argv.subList(2, argv.size())));
        try {
            EXEC.need(Call.within(Duration.ofMinutes(5)), "apt-get", "update");
            EXEC.need(Call.within(Duration.ofMinutes(15)), argv, "");
        } catch (HostException e) {
            throw new IOException("package installation failed: " + e.getMessage(), e);
        }
    }
}
