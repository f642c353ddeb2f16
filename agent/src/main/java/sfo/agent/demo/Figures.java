package sfo.agent.demo;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;

/**
 * The results of a demo. Times are in milliseconds, as seen by the operator and the clients.
 *
 * @param failoverMs from sending the command to its completion
 * @param clientOutageMs from sending the command to the first successful I/O of the first client, whose file stays open
 * @param outageSinceCutMs that client's longest I/O pause around the failover, which begins with the power cut
 * @param undoOutageMs that client's longest I/O pause around the undo
 * @param clients per client, the time from sending the failover command to its first successful I/O
 * @param undoClients per client, the longest I/O pause around the undo
 * @param differences the differences from the checkpoint
 */
public record Figures(
        String mode,
        @JsonProperty("failover_ms") long failoverMs,
        @JsonProperty("client_outage_ms") long clientOutageMs,
        @JsonProperty("outage_since_cut_ms") long outageSinceCutMs,
        @JsonProperty("undo_ms") long undoMs,
        @JsonProperty("undo_outage_ms") long undoOutageMs,
        @JsonProperty("acknowledged_writes") long acknowledgedWrites,
        @JsonProperty("lost_writes") long lostWrites,
        @JsonProperty("checkpoint_equal") boolean checkpointEqual,
        @JsonProperty("clients") Map<String, Long> clients,
        @JsonProperty("undo_clients") Map<String, Long> undoClients,
        @JsonProperty("differences") List<String> differences) {

    @JsonIgnore
    public boolean good() {
        return lostWrites == 0 && acknowledgedWrites > 0 && checkpointEqual;
    }

    String table() {
        StringBuilder table = new StringBuilder();
        line(table, "failover duration", failoverMs + " ms");
        clients.forEach((client, ms) -> line(table, "  time to first successful I/O: " + label(client), ms + " ms"));
        line(table, "  longest I/O pause, including the power cut", outageSinceCutMs + " ms");
        line(table, "undo duration", undoMs + " ms");
        undoClients.forEach((client, ms) -> line(table, "  longest I/O pause: " + label(client), ms + " ms"));
        line(table, "writes acknowledged / lost", acknowledgedWrites + " / " + lostWrites);
        line(table, "standby returned to its original state", checkpointEqual ? "yes" : "NO");
        return table.toString();
    }

    /** A client's name for display. The name itself is a key in the JSON output and must not change. */
    static String label(String client) {
        return client.replace("open since before", "kept open");
    }

    private static void line(StringBuilder table, String what, String value) {
        table.append(String.format("  %-62s %14s%n", what, value));
    }
}
