package sfo.agent.startup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import sfo.config.load.Settings;
import sfo.ops.exec.Architecture;
import sfo.ops.exec.Bundled;

/**
 * Unpacks the agent's native libraries into its data directory before the libraries' own loaders run. Those loaders use
 * the temporary directory, where every killed agent would leave a copy behind, and a noexec mount would kill the JVM.
 */
public final class NativeLibraries {
    private static final String DIRECTORY = "native";

    private NativeLibraries() {}

    /**
     * Loads the libraries. An agent on the embedded adapters also runs without them.
     *
     * @throws StartRefused if a real appliance cannot run on this platform, or with this build
     */
    public static void load(Settings settings) {
        Optional<String> missing = systemCalls(settings.data());
        if (settings.adapters().embedded().isPresent()) {
            return;
        }
        missing.or(() -> journal(settings.data())).ifPresent(why -> {
            throw new StartRefused(why);
        });
        if (!settings.witness() && !Bundled.isBuilt()) {
            throw new StartRefused(
                    "this build has no C libraries for this processor, and a member needs them;"
                            + " install the package for this architecture or, in a checkout with gcc and libc6-dev, run: ./mvnw -DskipTests package");
        }
    }

    /** Loads LevelDB's library, or returns why it cannot be loaded. */
    public static Optional<String> journal(Path data) {
        System.setProperty("library.leveldbjni.path", data.resolve(DIRECTORY).toString());
        return unpackAndLoad(data, "libleveldbjni.so", architecture -> switch (architecture) {
            case AMD64 -> "/META-INF/native/linux64/";
            case ARM64 -> "/META-INF/native/linux64/aarch64/";
        });
    }

    private static Optional<String> systemCalls(Path data) {
        System.setProperty("jna.boot.library.path", data.resolve(DIRECTORY).toString());
        System.setProperty("jna.nounpack", "true");
        return unpackAndLoad(data, "libjnidispatch.so", architecture -> switch (architecture) {
            case AMD64 -> "/com/sun/jna/linux-x86-64/";
            case ARM64 -> "/com/sun/jna/linux-aarch64/";
        });
    }

    @SuppressWarnings("restricted") // The launcher enables native access.
    private static Optional<String> unpackAndLoad(Path data, String name, Function<Architecture, String> location) {
        Optional<Architecture> architecture = Architecture.current();
        if (architecture.isEmpty()) {
            return Optional.of(Architecture.unsupported());
        }
        String resources = location.apply(architecture.get());
        Path place = data.resolve(DIRECTORY);
        Path file = place.resolve(name);
        try (InputStream shipped = NativeLibraries.class.getResourceAsStream(resources + name)) {
            if (shipped == null) {
                return Optional.of("this build does not contain " + resources + name
                        + "; to rebuild, run: ./mvnw clean -DskipTests package");
            }
            byte[] library = shipped.readAllBytes();
            DataDirectory.make(data);
            Files.createDirectories(place);
            if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), library)) {
                Path whole = Files.write(place.resolve(name + ".new"), library);
                Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE);
            }
            System.load(file.toAbsolutePath().toString());
            return Optional.empty();
        } catch (IOException e) {
            throw DataDirectory.unusable(data, e);
        } catch (UnsatisfiedLinkError e) {
            return Optional.of(
                    "cannot load " + file + ": " + e.getMessage()
                            + "; if that file system is mounted noexec, set sfo.data to a directory on another one, or use: mount -o remount,exec");
        }
    }
}
