package sfo.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.agent.tls.Keys;

/** Generates each set of appliance keys once per JVM. Generating RSA keys takes about as long as starting an agent. */
final class CachedKeys {
    private record KeyFile(Path name, String content, Set<PosixFilePermission> permissions) {}

    private static final Map<List<String>, List<KeyFile>> CACHE = new HashMap<>();

    private CachedKeys() {}

    static synchronized void write(Path directory, List<String> appliances) {
        try {
            List<KeyFile> cached = CACHE.get(appliances);
            if (cached == null) {
                Keys.make(directory, appliances);
                CACHE.put(appliances, read(directory));
                return;
            }
            Files.createDirectories(directory);
            for (KeyFile file : cached) {
                Files.setPosixFilePermissions(
                        Files.writeString(directory.resolve(file.name()), file.content()), file.permissions());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<KeyFile> read(Path directory) throws IOException {
        List<KeyFile> files = new ArrayList<>();
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory)) {
            for (Path path : paths) {
                files.add(new KeyFile(path.getFileName(), Files.readString(path), Files.getPosixFilePermissions(path)));
            }
        }
        return files;
    }
}
