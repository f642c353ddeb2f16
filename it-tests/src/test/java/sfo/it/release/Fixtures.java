package sfo.it.release;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sfo.it.cluster.Node;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;

/**
 * Archives of the files that a released version stored on its appliances. Each archive also contains the group status,
 * history and backup list that the active appliance last reported.
 */
public final class Fixtures {
    /** The group in the archives of embedded appliances. */
    static final String GROUP = "web";

    private static final String REPORTED = "reported.json";

    private Fixtures() {}

    public static void writeReport(Path folder, Node active) throws IOException {
        JsonNode group = active.sfo.status().group();
        JsonNode history = active.sfo.history();
        JsonNode backups = active.sfo.must("backup list").json();
        Files.writeString(
                folder.resolve(REPORTED), Json.text(Map.of("group", group, "history", history, "backups", backups)));
    }

    /** Configures a dummy alert channel, because an agent without a channel does not track alerts. */
    static void enableAlerts(Node node) {
        node.addSettings("sfo.alerts.command = [ /bin/true ]");
    }

    /** Packs the report, the keys and the given directories below {@code folder}. */
    public static void pack(Path folder, Path archive, List<String> directories) throws HostException {
        List<String> tar = new ArrayList<>(List.of("tar", "-czSf", archive.toString(), "-C", folder.toString()));
        tar.addAll(List.of("--exclude=reserve*", "--exclude=*.so", "--exclude=ca.key", "--exclude=lost+found"));
        tar.addAll(List.of(REPORTED, "keys"));
        tar.addAll(directories);
        Release.run(tar);
    }

    /** Returns the report. */
    static JsonNode unpack(Path archive, Path folder) throws HostException, IOException {
        Release.run(List.of("tar", "-xzof", archive.toString(), "-C", folder.toString()));
        return Json.MAPPER.readTree(folder.resolve(REPORTED).toFile());
    }
}
