package sfo.ops.replaced;

import com.fasterxml.jackson.core.type.TypeReference;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;
import sfo.protocol.json.Json;

/** Records which file each path referred to. The record is in the run directory, so it survives an agent restart. */
record FileIds(Path file) {
    private static final TypeReference<TreeMap<String, FileId>> TYPE = new TypeReference<>() {};

    /** A mutable map, by path. */
    Map<String, FileId> read() throws IOException {
        try {
            return Json.MAPPER.readValue(Files.readString(file), TYPE);
        } catch (NoSuchFileException none) {
            return new TreeMap<>();
        }
    }

    void write(Map<String, FileId> ids) throws IOException, HostException {
        if (ids.isEmpty()) {
            Files.deleteIfExists(file);
        } else if (!ids.equals(read())) {
            RunFiles.write(file, Json.text(ids));
        }
    }
}
