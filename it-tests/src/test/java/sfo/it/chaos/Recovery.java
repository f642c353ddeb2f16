package sfo.it.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Status;
import sfo.it.harness.Reply;
import sfo.protocol.model.Claim;

/** Watches the members' status, and types the commands that it suggests. */
final class Recovery implements AutoCloseable {
    private static final Duration PROMPT = Duration.ofSeconds(5);
    /**
     * How long the agents get to recover by themselves before a suggested command is run, and again after each command.
     */
    private static final long PATIENCE_MILLIS = 25_000;

    private static final Pattern ADVICE = Pattern.compile(
            "(?:on ([ab]),? run: )?sfo ((?:resume|resolve|failover|move|undo|volume \\w+) demo[\\w/]*(?: --[\\w-]+(?: [ab]\\b)?)*)");

    /** Findings that need no action before the next fault. Those about blocks stay for a week. */
    private static final Set<String> HARMLESS = Set.of("NFS-GRACE", "BLOCKS-REPAIRED", "BLOCKS-OVERWRITTEN");

    private final Cluster cluster;
    private final Injector injector;
    private final History history;
    private final Workers workers = new Workers();

    Recovery(Cluster cluster, Injector injector, History history) {
        this.cluster = cluster;
        this.injector = injector;
        this.history = history;
        cluster.members().forEach(member -> workers.start(() -> watch(member)));
    }

    private void watch(Node member) throws InterruptedException {
        while (workers.pause(1_000)) {
            long begin = System.currentTimeMillis();
            Status status = member.sfo.status(PROMPT);
            history.add(begin, member.name(), "status", "", summary(status), isHealthy(status));
        }
    }

    private static String summary(Status status) {
        return (status.knowsGroup() ? status.state() : "SILENT") + (status.serves() ? " serving " : " ")
                + reasons(status) + " " + status.json().path("members").findValuesAsText("state");
    }

    private static List<String> reasons(Status status) {
        return status.group().path("reasons").findValuesAsText("code");
    }

    private boolean isHealthy(Status status) {
        return Set.of("NORMAL", "FAILED_OVER", "STANDING_BY").contains(status.state())
                && reasons(status).stream().allMatch(HARMLESS::contains)
                && status.membersUp() == cluster.nodes().size();
    }

    /** Starts a move to the other member, and does not wait for it. */
    void startMove(Node active) {
        workers.start(() -> type(active, "move demo --to " + cluster.peerOf(active)));
    }

    private void type(Node member, String command) {
        long begin = System.currentTimeMillis();
        Reply reply = member.sfo.attempt(command, "-y");
        history.add(begin, member.name(), "command", "exit " + reply.exit(), command, reply.exit() == 0);
        if (reply.exit() != 0) {
            recordOutput(member, "command", reply.out() + reply.err());
        }
    }

    private void recordOutput(Node member, String subject, String text) {
        history.add(System.currentTimeMillis(), member.name(), "output", subject, text, true);
    }

    /**
     * Returns the active member once the clients are served and the standby could take over. Returns empty on timeout.
     *
     * @param mayDiverge whether a diverged standby may be overwritten
     */
    Optional<Node> awaitReady(Clients clients, Duration limit, boolean mayDiverge) throws InterruptedException {
        long begin = System.currentTimeMillis();
        long repaired = System.nanoTime();
        // A pair with a tie-breaker must recover without any suggested command.
        long nextAdvice = cluster.nodes().size() == 2 ? Long.MAX_VALUE : begin + PATIENCE_MILLIS;
        Map<Node, Status> statuses = new LinkedHashMap<>();
        while (System.currentTimeMillis() < begin + limit.toMillis()) {
            long asked = System.currentTimeMillis();
            Thread.sleep(1_000);
            cluster.nodes().forEach(injector::restart);
            cluster.members().forEach(member -> statuses.put(member, member.sfo.status(PROMPT)));
            for (Node member : cluster.members()) {
                if (!statuses.get(member).serves()) {
                    continue;
                }
                injector.freeVolume(member);
                if (statuses.values().stream().anyMatch(one -> reasons(one).contains("AUTO-FAILOVER-STOPPED"))) {
                    type(member, "group set demo --auto-failover on");
                } else if (mayDiverge && reasons(statuses.get(member)).contains("MIRROR-DIVERGED")) {
                    overwriteStandby(member);
                } else if (statuses.values().stream().allMatch(this::isHealthy)
                        && clients.servedSince(asked)
                        && clients.kernel.waitingSince(repaired).isEmpty()
                        && canTakeOver(cluster.peerOf(member))) {
                    history.add(begin, "schedule", "recovery", member.name(), describe(statuses), true);
                    return Optional.of(member);
                }
            }
            if (System.currentTimeMillis() > nextAdvice) {
                statuses.forEach(this::followAdvice);
                nextAdvice = System.currentTimeMillis() + PATIENCE_MILLIS;
            }
        }
        statuses.forEach((member, status) -> {
            recordOutput(member, "status", status.json().toString());
            recordOutput(member, "check", member.sfo.check().out());
        });
        history.add(
                begin,
                "schedule",
                "recovery",
                "",
                "not ready; " + describe(statuses) + "; waiting: " + clients.kernel.waitingSince(repaired),
                false);
        return Optional.empty();
    }

    /** Skips the split-brain copy, for which the system disk is too small. The clients still check every write. */
    private void overwriteStandby(Node active) {
        Node standby = cluster.peerOf(active);
        JsonNode claim = standby.sfo.status(PROMPT).mirror().path("claim");
        if (claim.isObject()) {
            String tag = new Claim(
                            claim.path("generation").asLong(),
                            claim.path("appliance").asText(),
                            claim.path("id").asText())
                    .tag();
            standby.sh("touch " + standby.data() + "/drbd/demo/tank.discard-" + tag);
            type(active, "undo demo --accept-loss");
        }
    }

    private static String describe(Map<Node, Status> statuses) {
        return statuses.entrySet().stream()
                .map(one -> one.getKey() + ": " + summary(one.getValue()))
                .collect(Collectors.joining("; "));
    }

    private static boolean canTakeOver(Node standby) {
        JsonNode reply = standby.sfo.check().json();
        JsonNode check = reply.has("body") ? reply.get("body") : reply;
        return check.path("ready").asBoolean() && check.path("lossless").asBoolean();
    }

    private void followAdvice(Node member, Status status) {
        JsonNode group = status.group();
        String advice = String.join("\n", group.path("reasons").findValuesAsText("mend")) + "\n"
                + group.path("waiting").asText();
        recordOutput(member, "advice", group.path("reasons") + " " + group.path("waiting"));
        ADVICE.matcher(advice)
                .results()
                .filter(match -> !match.group(2).contains("--override")
                        && !match.group(2).contains("--accept-loss"))
                .findFirst()
                .ifPresent(
                        match -> type(match.group(1) == null ? member : cluster.node(match.group(1)), match.group(2)));
    }

    @Override
    public void close() throws IOException {
        workers.close();
    }
}
