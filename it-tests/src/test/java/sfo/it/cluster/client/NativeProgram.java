package sfo.it.cluster.client;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;

/** Compiles the clients that are written in C. */
public final class NativeProgram {
    private NativeProgram() {}

    /**
     * Compiles a C source file from the class path, once for each cluster. Returns the path of the executable, which is
     * valid on all of the cluster's hosts.
     */
    public static synchronized Path compile(Cluster cluster, Class<?> owner, String resource, String gccOptions) {
        Path source = cluster.folder().resolve(resource);
        Path program = Path.of(source + ".out");
        if (!Files.exists(program)) {
            Unchecked.run(() -> {
                try (InputStream text = owner.getResourceAsStream(resource)) {
                    Files.write(source, text.readAllBytes());
                }
            });
            Shell.LOCAL.sh("gcc -Wall -Wextra -Werror -o '%s' '%s' %s".formatted(program, source, gccOptions));
        }
        return program;
    }
}
