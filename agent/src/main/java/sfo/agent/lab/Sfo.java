package sfo.agent.lab;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import sfo.agent.control.client.ControlSocket;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** Runs {@code sfo} commands on the appliances of a lab, as an operator would, and reads their output. */
public final class Sfo {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final long LOG_LINES = 25;

    private final Lab lab;

    public Sfo(Lab lab) {
        this.lab = lab;
    }

    /**
     * @throws IOException if the command fails; the message has its output and the end of the agent's log */
    public String must(String appliance, String... words) throws IOException {
        Exec.Output output = type(appliance, List.of(words));
        if (!output.ok()) {
            throw new IOException(failure(appliance, output, words));
        }
        return output.out();
    }

    /** Waits until a dry run of the undo passes. */
    public void awaitUndoPossible(String appliance, Duration limit) throws IOException {
        String[] words = {"undo", Lab.GROUP, "--dry-run"};
        long deadline = System.nanoTime() + limit.toNanos();
        while (System.nanoTime() < deadline) {
            long asked = System.nanoTime();
            if (ask(appliance, words).ok()) {
                return;
            }
            pause(asked, "sfo " + String.join(" ", words));
        }
        Exec.Output last = type(appliance, List.of(words));
        if (!last.ok()) {
            throw new IOException(failure(appliance, last, words), new TimeoutException());
        }
    }

    private String failure(String appliance, Exec.Output output, String... words) throws IOException {
        return "on " + appliance + ", sfo " + String.join(" ", words) + " exited with " + output.exit() + ":\n"
                + (output.out() + output.err()).strip() + "\n" + endOfLog(appliance);
    }

    /** Pauses longer after a slow reply, so that polling does not overload a slow machine. */
    private static void pause(long asked, String what) throws IOException {
        long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked);
        try {
            TimeUnit.MILLISECONDS.sleep(Math.max(150, Math.min(4 * took, 2_000)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for: " + what, e);
        }
    }

    private Exec.Output type(String appliance, List<String> words) throws IOException {
        try {
            return lab.sfo(appliance, LIMIT, words);
        } catch (IOException e) {
            throw new IOException(
                    "on " + appliance + ", sfo " + String.join(" ", words) + ": " + shortened(e) + "\n"
                            + endOfLog(appliance),
                    e);
        }
    }

    /** Uses the socket directly, because starting a client process for each poll is expensive. */
    private Exec.Output ask(String appliance, String... words) {
        return ControlSocket.ask(lab.socket(appliance), LIMIT, List.of(words));
    }

    private static String shortened(IOException e) {
        String message = String.valueOf(e.getMessage());
        return message.contains("timed out while") ? "timed out after " + LIMIT.toSeconds() + " s" : message;
    }

    /** The output of {@code sfo status --json}, or a MissingNode if the agent does not answer. */
    public JsonNode status(String appliance) throws IOException {
        Exec.Output output = ask(appliance, "status", "--json");
        try {
            JsonNode node = output.ok() ? Json.MAPPER.readTree(output.out()) : MissingNode.getInstance();
            return node.has("body") ? node.get("body") : node;
        } catch (JsonProcessingException e) {
            throw new IOException("the status output is not valid JSON: " + output.out(), e);
        }
    }

    /**
     * Polls the status until {@code wanted} accepts it.
     *
     * @throws IOException on a timeout, with the last status
     */
    public void await(String appliance, String what, Duration limit, Predicate<JsonNode> wanted) throws IOException {
        long deadline = System.nanoTime() + limit.toNanos();
        long asked = System.nanoTime();
        JsonNode last = status(appliance);
        while (!wanted.test(last)) {
            if (System.nanoTime() > deadline) {
                throw new IOException(
                        "on " + appliance + ", timed out after " + limit.toSeconds() + " s waiting until " + what
                                + "; status: " + last + "\n" + endOfLog(appliance),
                        new TimeoutException());
            }
            if (!lab.agentRuns(appliance)) {
                throw new IOException("the agent of " + appliance + " has exited\n" + endOfLog(appliance));
            }
            pause(asked, what);
            asked = System.nanoTime();
            last = status(appliance);
        }
    }

    /** Whether the status shows both members as up. */
    public static boolean allUp(JsonNode status) {
        List<String> states = status.path("members").findValuesAsText("state");
        return states.size() == Lab.APPLIANCES.size() && states.stream().allMatch("up"::equals);
    }

    /** The lab's group, or a missing node. */
    public static JsonNode group(JsonNode status) {
        for (JsonNode group : status.path("groups")) {
            if (group.path("definition").path("name").asText().equals(Lab.GROUP)) {
                return group;
            }
        }
        return MissingNode.getInstance();
    }

    /** Waits until every volume replicates from the primary to the secondary. */
    public void awaitMirrors(String primary, String secondary, Duration limit) throws IOException {
        await(primary, primary + " serves and mirrors", limit, s -> replicating(s, "PRIMARY"));
        await(secondary, secondary + " is up to date", limit, s -> replicating(s, "SECONDARY"));
    }

    /** Whether every mirror of the lab's group is replicating, with this appliance in the given role. */
    public static boolean replicating(JsonNode status, String role) {
        List<JsonNode> mirrors = new ArrayList<>();
        group(status).path("mirrors").forEach(mirrors::add);
        return !mirrors.isEmpty()
                && mirrors.stream()
                        .allMatch(m -> m.path("sync").asText().equals("REPLICATING")
                                && m.path("role").asText().equals(role));
    }

    private String endOfLog(String appliance) throws IOException {
        if (!Files.exists(lab.log(appliance))) {
            return "(no log of " + appliance + ")";
        }
        List<String> lines = Files.readAllLines(lab.log(appliance));
        return "last lines of " + lab.log(appliance) + ":\n  "
                + String.join("\n  ", lines.subList((int) Math.max(0, lines.size() - LOG_LINES), lines.size()));
    }
}
