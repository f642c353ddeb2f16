package sfo.it.cluster.host;

import com.fasterxml.jackson.databind.JsonNode;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Status;

/** Waits for what an agent reports about the health of the group. */
public final class Health {
    private Health() {}

    /** @param resource such as {@code disk:tank} */
    public static void awaitFault(Node node, String resource) {
        node.sfo.await(
                resource + " has a fault",
                status -> status.group()
                        .path("reasons")
                        .findValuesAsText("resource")
                        .contains(resource));
    }

    public static void awaitHealthy(Node node) {
        node.sfo.await("clients are served", status -> {
            JsonNode health = status.group().path("health");
            return health.path("served").asBoolean() && health.path("faults").isEmpty();
        });
    }

    /** Returns the command that the status suggests, without {@code sfo}. */
    public static String awaitAdvice(Node node) {
        String command = "/health/command";
        Status advising = node.sfo.await(
                "a command is suggested",
                status -> !status.group().at(command).asText().isEmpty());
        return advising.group().at(command).asText().substring("sfo ".length());
    }

    public static void awaitActiveSilent(Node standby) {
        standby.sfo.await(
                "the active appliance is silent", status -> !status.group().has("health"));
    }

    /** Waits until the replica vote has recorded the standby as up to date. */
    public static void awaitReplicaVote(Cluster cluster, Node active) {
        active.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(active);
    }
}
