package sfo.ops.exec;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Linux architectures on which the real adapters run. The system call numbers, flags and structures in the Java
 * code must be the same on all of them. Do not use O_DIRECT, O_DIRECTORY, O_NOFOLLOW or struct stat, which differ
 * between them.
 */
public enum Architecture {
    AMD64("x86_64-linux-gnu"),
    ARM64("aarch64-linux-gnu");

    private final String triplet;

    Architecture(String triplet) {
        this.triplet = triplet;
    }

    /** Empty on another operating system or processor. */
    public static Optional<Architecture> current() {
        return switch (platform()) {
            case "Linux on amd64", "Linux on x86_64" -> Optional.of(AMD64);
            case "Linux on aarch64" -> Optional.of(ARM64);
            default -> Optional.empty();
        };
    }

    /** The error message to use when {@link #current} is empty. */
    public static String unsupported() {
        return "real appliances need 64-bit Linux on amd64 or arm64, and this is " + platform();
    }

    private static String platform() {
        return System.getProperty("os.name") + " on " + System.getProperty("os.arch");
    }

    public String debianName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The candidate paths of a file in this host's library directories. */
    public static List<Path> libraryPaths(String file) {
        Stream<String> multiarch =
                current().stream().flatMap(own -> Stream.of("/usr/lib/" + own.triplet, "/lib/" + own.triplet));
        return Stream.concat(multiarch, Stream.of("/usr/lib64", "/usr/lib"))
                .map(directory -> Path.of(directory, file))
                .toList();
    }
}
