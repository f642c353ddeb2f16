package sfo.it.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import sfo.agent.control.client.ControlSocket;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.it.bench.ServedGroup;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** Watches the members' status, and types the commands that it suggests. */
final class Operator implements AutoCloseable {
    private static final Duration PROMPT = Duration.ofSeconds(5);
    /** The agents get this long to recover by themselves, and after each command. */
    private static final long PATIENCE_MILLIS = 25_000;

    private static final Pattern ADVICE = Pattern.compile(
            "(?:on ([ab]),? run: )?sfo ((?:resume|resolve|failover|move|undo|cdp \\w+) demo[\\w/]*(?: --[\\w-]+(?: [ab]\\b)?)*)");

    private final ChaosSite site;
    private final History history;
    private final Workers workers = new Workers();

    Operator(ChaosSite site, History history) {
        this.site = site;
        this.history = history;
        for (String member : Lab.APPLIANCES) {
            workers.start(() -> watch(member));
        }
    }

    private void watch(String member) throws IOException, InterruptedException {
        while (workers.pause(1_000)) {
            long begin = System.currentTimeMillis();
            JsonNode status = status(member);
            history.add(begin, member, "status", "", summary(status), isHealthy(status));
        }
    }

    private static String summary(JsonNode status) {
        return Sfo.group(status).path("state").asText("SILENT") + (serves(status) ? " serving " : " ") + codes(status)
                + " " + members(status);
    }

    private static boolean serves(JsonNode status) {
        return Sfo.group(status).path("servedHere").asBoolean();
    }

    private static List<String> codes(JsonNode status) {
        return Sfo.group(status).path("reasons").findValuesAsText("code");
    }

    private static List<String> members(JsonNode status) {
        return status.path("members").findValuesAsText("state");
    }

    private static boolean isHealthy(JsonNode status) {
        return Set.of("NORMAL", "FAILED_OVER", "STANDING_BY")
                        .contains(Sfo.group(status).path("state").asText())
                && codes(status).isEmpty()
                && members(status).equals(List.of("up", "up", "up"));
    }

    private JsonNode status(String member) throws IOException {
        return ask(member, PROMPT, "status");
    }

    private JsonNode ask(String member, Duration limit, String command) throws IOException {
        String output = ControlSocket.ask(site.agents.socket(member), limit, List.of((command + " --json").split(" ")))
                .out();
        JsonNode reply = Json.MAPPER.readTree(output);
        return reply.has("body") ? reply.get("body") : reply;
    }

    static String peerOf(String member) {
        return member.equals("a") ? "b" : "a";
    }

    /** Starts a move to the other member, and does not wait for it. */
    void startMove(String active) {
        workers.start(() -> type(active, "move demo --to " + peerOf(active)));
    }

    private void type(String member, String command) {
        long begin = System.currentTimeMillis();
        Exec.Output output =
                ControlSocket.ask(site.agents.socket(member), ServedGroup.LIMIT, List.of((command + " -y").split(" ")));
        history.add(begin, member, "command", "exit " + output.exit(), command, output.ok());
        if (!output.ok()) {
            history.add(begin, member, "output", "", output.out() + output.err(), false);
        }
    }

    /** Returns the active member once the clients are served and the standby could take over, or nothing at the limit. */
    Optional<String> awaitReady(Clients clients, Duration limit)
            throws IOException, HostException, InterruptedException {
        long begin = System.currentTimeMillis();
        long nextAdvice = begin + PATIENCE_MILLIS;
        String state = "";
        while (System.currentTimeMillis() < begin + limit.toMillis()) {
            long asked = System.currentTimeMillis();
            Thread.sleep(1_000);
            for (String appliance : ChaosSite.APPLIANCES) {
                site.restart(appliance);
            }
            Map<String, JsonNode> statuses = new TreeMap<>(Map.of("a", status("a"), "b", status("b")));
            state = "a: " + summary(statuses.get("a")) + "; b: " + summary(statuses.get("b"));
            for (String member : Lab.APPLIANCES) {
                if (!serves(statuses.get(member))) {
                    continue;
                }
                site.machine(member).start("rm -f " + ChaosSite.VOLUME + "/filler*");
                if (statuses.values().stream().anyMatch(one -> codes(one).contains("AUTO-FAILOVER-STOPPED"))) {
                    type(member, "group set demo --auto-failover on");
                } else if (statuses.values().stream().allMatch(Operator::isHealthy)
                        && clients.servedSince(asked)
                        && canTakeOver(peerOf(member))) {
                    history.add(begin, "schedule", "recovery", member, state, true);
                    return Optional.of(member);
                }
            }
            if (System.currentTimeMillis() > nextAdvice) {
                followAdvice(statuses);
                nextAdvice = System.currentTimeMillis() + PATIENCE_MILLIS;
            }
        }
        for (String member : Lab.APPLIANCES) {
            history.add(begin, member, "output", "status", status(member).toString(), false);
            history.add(
                    begin,
                    member,
                    "output",
                    "check",
                    ask(member, ServedGroup.LIMIT, "check demo").toString(),
                    false);
        }
        history.add(begin, "schedule", "recovery", "", "not ready; " + state, false);
        return Optional.empty();
    }

    private boolean canTakeOver(String standby) throws IOException {
        JsonNode check = ask(standby, ServedGroup.LIMIT, "check demo");
        return check.path("ready").asBoolean() && check.path("lossless").asBoolean();
    }

    private void followAdvice(Map<String, JsonNode> statuses) {
        statuses.forEach((member, status) -> {
            JsonNode group = Sfo.group(status);
            String advice = String.join("\n", group.path("reasons").findValuesAsText("mend")) + "\n"
                    + group.path("waiting").asText();
            history.add(
                    System.currentTimeMillis(),
                    member,
                    "output",
                    "advice",
                    group.path("reasons") + " " + group.path("waiting"),
                    true);
            ADVICE.matcher(advice)
                    .results()
                    .filter(match -> !match.group(2).contains("--override")
                            && !match.group(2).contains("--accept-loss"))
                    .findFirst()
                    .ifPresent(match -> type(Objects.requireNonNullElse(match.group(1), member), match.group(2)));
        });
    }

    @Override
    public void close() throws IOException {
        workers.close();
    }
}
