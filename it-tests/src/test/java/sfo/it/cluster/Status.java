package sfo.it.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.List;
import java.util.Set;

/** One agent's {@code sfo status --json}. If the agent did not answer, the accessors return missing or empty values. */
public record Status(JsonNode json, String groupName) {
    public boolean answers() {
        return !json.isMissingNode();
    }

    public JsonNode group() {
        for (JsonNode group : json.path("groups")) {
            if (group.at("/definition/name").asText().equals(groupName)) {
                return group;
            }
        }
        return MissingNode.getInstance();
    }

    public boolean knowsGroup() {
        return !group().isMissingNode();
    }

    public String state() {
        return group().path("state").asText();
    }

    public boolean serves() {
        return group().path("servedHere").asBoolean();
    }
    /** What the group waits for, as text for the operator; empty if nothing. */
    public String waiting() {
        return group().path("waiting").asText();
    }

    public JsonNode claim() {
        return group().path("claim");
    }

    /** The appliance that the claim names. */
    public String claimant() {
        return group().at("/claim/appliance").asText();
    }
    /** The claim's generation, which every attempt to fail over raises. */
    public long generation() {
        return group().at("/claim/generation").asLong(-1);
    }

    public List<String> codes() {
        return group().findValuesAsText("code");
    }
    /** The mirror of the first volume. */
    public JsonNode mirror() {
        return group().at("/mirrors/0");
    }
    /** Whether every mirror replicates, with this appliance as {@code PRIMARY} or {@code SECONDARY}. */
    public boolean replicatesAs(String role) {
        JsonNode mirrors = group().path("mirrors");
        return !mirrors.isEmpty()
                && mirrors.valueStream()
                        .allMatch(mirror -> mirror.path("sync").asText().equals("REPLICATING")
                                && mirror.path("role").asText().equals(role));
    }
    /** Whether every mirror is set to hold writes when its replication link breaks. The replica vote requires this. */
    public boolean holdsWrites() {
        return Set.copyOf(group().findValuesAsText("hold")).equals(Set.of("ON"));
    }

    public long membersUp() {
        return json.path("members").findValuesAsText("state").stream()
                .filter("up"::equals)
                .count();
    }
}
