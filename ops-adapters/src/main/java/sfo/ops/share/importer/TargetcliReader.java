package sfo.ops.share.importer;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.protocol.control.TargetImport;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;

/** Reads targets from the {@code saveconfig.json} of targetcli. */
record TargetcliReader(Path file, TargetImporter importer) {
    void read(String text) {
        JsonNode top;
        try {
            top = Json.MAPPER
                    .reader()
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(text);
        } catch (JsonProcessingException e) {
            // Leave out the parser's message, because it can quote a secret.
            throw new Invalid(
                    "file",
                    file + (e.getLocation() == null ? "" : ":" + e.getLocation().getLineNr()),
                    "valid JSON, as in targetcli's saveconfig.json");
        }
        Map<String, JsonNode> stores = new HashMap<>();
        top.path("storage_objects")
                .forEach(store -> stores.put(
                        "/backstores/" + store.path("plugin").asText() + "/"
                                + store.path("name").asText(),
                        store));
        for (JsonNode target : top.path("targets")) {
            importer.add(file, target.path("wwn").asText(), () -> target(target, stores));
        }
    }

    private TargetImport.Found target(JsonNode target, Map<String, JsonNode> stores) {
        if (!target.path("fabric").asText().equals("iscsi")) {
            throw new Invalid("fabric", target.path("fabric").asText(), "iscsi");
        }
        List<JsonNode> enabled = target.path("tpgs")
                .valueStream()
                .filter(tpg -> tpg.path("enable").asBoolean(true))
                .toList();
        if (enabled.size() != 1) {
            throw new Invalid("enabled portal groups", enabled.size(), "one");
        }
        JsonNode tpg = enabled.get(0);
        boolean everyone = tpg.at("/attributes/generate_node_acls").asInt() == 1;
        if (everyone && tpg.at("/attributes/demo_mode_write_protect").asInt(1) == 1) {
            throw TargetImporter.unsupported("demo_mode_write_protect", "1", "its LUNs are always writable");
        }
        List<JsonNode> acls = tpg.path("node_acls").valueStream().toList();
        if (!everyone && acls.isEmpty()) {
            throw new Invalid(
                    "node_acls",
                    "",
                    "at least one initiator, or generate_node_acls; nobody could log in to this target");
        }
        Map<Integer, String> luns = new TreeMap<>();
        tpg.path("luns")
                .forEach(lun -> luns.put(
                        lun.path("index").asInt(-1), lun.path("storage_object").asText()));
        Set<Map<Integer, String>> views = new HashSet<>(everyone ? List.of(luns) : List.of());
        acls.forEach(acl -> views.add(mapped(acl, luns)));
        if (views.size() > 1) {
            throw TargetImporter.unsupported(
                    "mapped_luns", "different", "every initiator of a target sees the same LUNs");
        }
        List<JsonNode> entrances = Stream.concat(acls.stream(), everyone ? Stream.of(tpg) : Stream.empty())
                .toList();
        List<String> lost = new ArrayList<>();
        if (entrances.stream()
                .anyMatch(entrance ->
                        !entrance.path("chap_mutual_userid").asText("").isEmpty())) {
            lost.add("chap_mutual_userid (mutual CHAP)");
        }
        if (tpg.path("portals")
                .valueStream()
                .anyMatch(portal -> portal.path("port").asInt(3260) != 3260
                        || !portal.path("ip_address").asText().matches("0\\.0\\.0\\.0|\\[::0?]"))) {
            lost.add("portals (it listens on port 3260 of the failover addresses)");
        }
        return new TargetImport.Found(
                file.toString(),
                target.path("wwn").asText(),
                views.iterator().next().entrySet().stream()
                        .map(lun -> lun(lun.getKey(), lun.getValue(), stores))
                        .toList(),
                everyone
                        ? List.of()
                        : acls.stream()
                                .map(acl -> acl.path("node_wwn").asText())
                                .toList(),
                List.of(),
                chapUser(entrances, tpg.at("/attributes/authentication").asInt() == 1),
                lost);
    }

    /** The storage objects, keyed by the LUN numbers that this initiator sees. */
    private static Map<Integer, String> mapped(JsonNode acl, Map<Integer, String> luns) {
        Map<Integer, String> mapped = new TreeMap<>();
        for (JsonNode lun : acl.path("mapped_luns")) {
            if (lun.path("write_protect").asBoolean()) {
                throw TargetImporter.unsupported("write_protect", "true", "its LUNs are always writable");
            }
            mapped.put(
                    lun.path("index").asInt(-1),
                    luns.getOrDefault(lun.path("tpg_lun").asInt(-1), ""));
        }
        return mapped;
    }

    private Optional<String> chapUser(List<JsonNode> entrances, boolean required) {
        List<List<String>> logins = entrances.stream()
                .map(entrance -> List.of(
                        entrance.path("chap_userid").asText(""),
                        entrance.path("chap_password").asText("")))
                .distinct()
                .toList();
        List<String> login = logins.get(0);
        if (logins.size() > 1 || (required && login.get(0).isEmpty())) {
            throw TargetImporter.unsupported(
                    "chap_userid", login.get(0), "a target has one CHAP user and secret for all its initiators");
        }
        return login.get(0).isEmpty() ? Optional.empty() : Optional.of(importer.login(login.get(0), login.get(1)));
    }

    private static TargetImport.FoundLun lun(int number, String name, Map<String, JsonNode> stores) {
        JsonNode store = stores.get(name);
        if (store == null
                || !List.of("fileio", "block").contains(store.path("plugin").asText())) {
            throw new Invalid("storage_object", name, "a fileio or block object of this file");
        }
        if (store.path("readonly").asBoolean()) {
            throw TargetImporter.unsupported("readonly", "true", "its LUNs are always writable");
        }
        int block = store.at("/attributes/block_size").asInt(512);
        if (block != 512) {
            throw TargetImporter.unsupported(
                    "block_size",
                    String.valueOf(block),
                    "its blocks have 512 bytes, so the partitions would be misread");
        }
        return new TargetImport.FoundLun(
                number,
                store.path("dev").asText(),
                Optional.of(store.path("wwn").asText("")).filter(serial -> !serial.isEmpty()),
                Optional.of(store.path("size").asLong()).filter(size -> size > 0));
    }
}
