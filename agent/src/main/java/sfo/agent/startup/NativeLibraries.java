package sfo.agent.startup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import org.fusesource.leveldbjni.JniDBFactory;

/**
 * Unpacks the agent's native libraries into its data directory before the libraries' own loaders run. In the temporary
 * directory, every killed agent would leave a copy behind, and a noexec mount would kill the JVM.
 */
public final class NativeLibraries {
    private NativeLibraries() {}

    /**
     * Unpacks LevelDB's library. Call it before LevelDB is first used.
     *
     * @throws StartRefused if there is none for this processor, or it can't be loaded from the data directory
     */
    public static void journal(Path data) {
        Path place = unpack(data, "/META-INF/native/linux64/", "libleveldbjni.so");
        System.setProperty("library.leveldbjni.path", place.toString());
    }

    /**
     * Unpacks JNA's library. Call it before the adapters first use JNA.
     *
     * @throws StartRefused as {@link #journal}
     */
    public static void systemCalls(Path data) {
        Path place = unpack(data, "/com/sun/jna/linux-x86-64/", "libjnidispatch.so");
        System.setProperty("jna.boot.library.path", place.toString());
        System.setProperty("jna.nounpack", "true");
    }

    /** @return the directory that contains the unpacked library */
    private static Path unpack(Path data, String resources, String name) {
        String arch = System.getProperty("os.arch", "");
        if (!arch.equals("amd64") && !arch.equals("x86_64")) {
            throw new StartRefused(
                    "this build has no native libraries for the processor \"" + arch + "\": expected amd64 (x86-64)");
        }
        Path place = data.resolve("native");
        Path file = place.resolve(name);
        try (InputStream shipped = JniDBFactory.class.getResourceAsStream(resources + name)) {
            if (shipped == null) {
                throw new StartRefused("this build does not contain " + resources + name
                        + "; to rebuild, run: ./mvnw -DskipTests package");
            }
            byte[] library = shipped.readAllBytes();
            DataDirectory.make(data);
            Files.createDirectories(place);
            if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), library)) {
                Path whole = Files.write(place.resolve(name + ".new"), library);
                Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE);
            }
            System.load(file.toAbsolutePath().toString());
            return place;
        } catch (IOException e) {
            throw DataDirectory.unusable(data, e);
        } catch (UnsatisfiedLinkError e) {
            throw new StartRefused(
                    "cannot load " + file + ": " + e.getMessage()
                            + "; if that file system is mounted noexec, set sfo.data to a directory on another one, or use: mount -o remount,exec",
                    e);
        }
    }
}
