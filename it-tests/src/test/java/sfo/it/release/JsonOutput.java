package sfo.it.release;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import sfo.it.cluster.Node;

/** The shape of what the read-only commands print with {@code --json}. */
final class JsonOutput {
    private static final List<String> COMMANDS = List.of(
            "status",
            "members",
            "group show web",
            "check web",
            "history",
            "cdp show",
            "share list",
            "target list",
            "auto list",
            "backup list",
            "backup verify",
            "plugin list");

    private JsonOutput() {}

    /**
     * Lists the JSON fields that the commands print on a healthy pair. Each line has the appliance, the command, and
     * the field's path and type.
     */
    static Set<String> fields(Node active, Node standby) {
        Set<String> lines = new TreeSet<>();
        COMMANDS.forEach(command -> add(active, command, lines));
        List.of("checkpoint show web", "backup now", "undo web").forEach(command -> add(active, command, lines));
        List.of("plan web", "failover web --dry-run").forEach(command -> add(standby, command, lines));
        return lines;
    }

    private static void add(Node appliance, String command, Set<String> lines) {
        add(appliance.name() + ": " + command + " ", appliance.sfo.run(command).json(), lines);
    }

    private static void add(String path, JsonNode node, Set<String> lines) {
        lines.add(path + " " + node.getNodeType());
        if (node.isArray()) {
            node.forEach(element -> add(path + "[]", element, lines));
        } else if (!path.endsWith(".facts")) { // The keys below "facts" are data, not field names.
            node.properties().forEach(field -> add(path + "." + field.getKey(), field.getValue(), lines));
        }
    }
}
