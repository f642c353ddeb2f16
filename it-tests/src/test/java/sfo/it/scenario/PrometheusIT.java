package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.config.load.Settings;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;

/** Prometheus, on the client's machine, scrapes both agents with TLS and a token through a resync and a failover. */
@LongTest
class PrometheusIT extends LabStories {
    private static final Path SHIPPED =
            Path.of("../agent/monitoring").toAbsolutePath().normalize();
    private static final String TOKEN = "a-token-for-this-test-only";
    private static final String BAR = "\\[#+-+] \\d+%, [\\d.]+[KM]/s, \\w+ left";

    @BeforeAll
    static void needsPrometheus() throws Exception {
        Labs.assumePossible("prometheus", "promtool", "curl");
    }

    @Override
    void beforeTheyStart() throws IOException {
        Path token = Files.writeString(lab.folder().resolve("token"), TOKEN);
        Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-------"));
        for (String name : Lab.APPLIANCES) {
            Files.writeString(
                    lab.folder().resolve(name).resolve("sfo.conf"),
                    """
                    sfo.http { listen = "0.0.0.0:7802", token-file = "%1$s", key = "%2$s.key", certificate = "%2$s.crt" }
                    """.formatted(token, lab.folder().resolve("keys").resolve(name)),
                    StandardOpenOption.APPEND);
        }
    }

    @Test
    void theShippedRulesAndDashboardWorkOnRealMetrics() throws Exception {
        exec.need(call(), "promtool", "check", "rules", "--lint-fatal", SHIPPED + "/alerts.yml");
        exec.need(call(), "promtool", "test", "rules", SHIPPED + "/alerts-test.yml");
        startPrometheus();
        awaitSeries("sum(up) == 2");
        awaitSeries("sfo_failover_lossless{appliance='b'} == 1");
        awaitSeries("sfo_replica_lag_bytes{appliance='a'} == 0");

        resyncSlowly();
        assertProgressIsShownButNotStored();
        awaitSeries("ALERTS{alertname='SfoMirrorDegraded', appliance='a', volume='tank'}");
        awaitSeries("ALERTS{alertname='SfoFailoverNotReady', appliance='b'}");
        JsonNode resyncing = awaitSeries("sfo_resync_rate_bytes_per_second{appliance='a'} > 0");
        assertEveryPanelHasData(resyncing.at("/0/value/0").decimalValue().toPlainString());
        lint("10.77.0.11");
        lint("10.77.0.12");
        awaitMirrors("a", "b");

        withoutA();
        awaitSeries("ALERTS{alertname='SfoAgentDown', instance='10.77.0.11:7802'}");
        awaitSeries("ALERTS{alertname='SfoApplianceDown', member='a'}");
        awaitSeries("ALERTS{alertname='SfoGroupNotServed', group='demo'}");
        mustFailover();
        awaitSeries("sfo_group_role{appliance='b', role='active'} == 1");
        awaitSeries("sfo_operation_duration_seconds{operation='failover'} > 0 and sfo_operation_success == 1");
        awaitSeries("absent(ALERTS{alertname='SfoGroupNotServed'})");
        lint("10.77.0.12");
        assertThat(api("rules").at("/groups/0/rules"))
                .isNotEmpty()
                .allSatisfy(rule ->
                        assertThat(rule.path("health").asText()).as("%s", rule).isEqualTo("ok"));
    }

    /** It ends with the lab. */
    private void startPrometheus() throws Exception {
        Path settings = Files.writeString(
                lab.folder().resolve("prometheus.yml"), """
                global: {scrape_interval: 2s, evaluation_interval: 2s}
                rule_files: ["%1$s/alerts.yml"]
                scrape_configs:
                  - job_name: sfo
                    scheme: https
                    authorization: {credentials_file: "%2$s/token"}
                    tls_config: {ca_file: "%2$s/keys/ca.crt", server_name: %3$s}
                    static_configs:
                      - targets: ["10.77.0.11:7802", "10.77.0.12:7802"]
                """.formatted(SHIPPED, lab.folder(), Settings.Tls.MEMBER));
        new ProcessBuilder(lab.atClient(List.of(
                        "prometheus",
                        "--config.file=" + settings,
                        "--storage.tsdb.path=" + lab.folder().resolve("prometheus"),
                        "--web.listen-address=127.0.0.1:9090")))
                .redirectErrorStream(true)
                .redirectOutput(lab.folder().resolve("prometheus.log").toFile())
                .start();
        until(
                "Prometheus is ready",
                () -> exec.run(call(), curl("http://127.0.0.1:9090/-/ready"), "")
                        .ok());
    }

    /** Long enough for the agent's periodic observation to see it. */
    private void resyncSlowly() throws Exception {
        onA("cdp disable tank -y");
        inside("a", "dd", "if=/dev/urandom", "of=/srv/sfo/demo/tank/changes", "bs=1M", "count=45", "conv=fsync");
        // Set only now, because the limit would also have slowed down the initial copy.
        Files.writeString(lab.folder().resolve("a/sfo.conf"), "sfo.resync-limit = 1M\n", StandardOpenOption.APPEND);
        lab.killAgent("a");
        lab.startAgent("a");
        sfo.await(
                "a",
                "a has rejoined",
                LIMIT,
                status -> Sfo.allUp(status)
                        && Sfo.group(status).path("servedHere").asBoolean());
        onA("cdp enable tank");
    }

    private void assertProgressIsShownButNotStored() throws Exception {
        awaitCopied(5L << 20);
        long journal = journalBytes();
        for (String appliance : Lab.APPLIANCES) {
            for (String command : List.of("status", "cdp show")) {
                assertThat(sfo.must(appliance, command.split(" ")))
                        .containsPattern(BAR)
                        .contains("copying");
            }
        }
        awaitCopied(15L << 20);
        assertThat(journalBytes()).as("the journal of a").isPositive().isEqualTo(journal);
    }

    private void awaitCopied(long bytes) throws IOException {
        sfo.await(
                "a",
                bytes + " bytes are copied",
                LIMIT,
                status -> Sfo.group(status).at("/mirrors/0/resync/doneBytes").asLong() >= bytes);
    }

    private long journalBytes() throws IOException {
        try (Stream<Path> files = Files.walk(lab.folder().resolve("a/data/journal"))) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private void assertEveryPanelHasData(String time) throws Exception {
        JsonNode dashboard =
                Json.MAPPER.readTree(SHIPPED.resolve("grafana-dashboard.json").toFile());
        List<String> queries = new ArrayList<>(dashboard.findValuesAsText("expr"));
        assertThat(queries).hasSizeGreaterThanOrEqualTo(dashboard.path("panels").size());
        for (JsonNode variable : dashboard.at("/templating/list")) {
            if (variable.path("type").asText().equals("query")) {
                queries.add(variable.path("query")
                        .asText()
                        .replaceFirst("label_values\\((.+), (\\w+)\\)", "count by ($2) ($1)"));
            }
        }
        for (String query : queries) {
            String expanded = query.replace("$job", "sfo").replace("$group", ".*");
            assertThat(series(expanded, time)).as(query).isNotEmpty();
        }
    }

    private void lint(String address) throws Exception {
        String host = Settings.Tls.MEMBER + ":7802";
        List<String> request = curl(
                "--cacert",
                lab.folder() + "/keys/ca.crt",
                "--resolve",
                host + ":" + address,
                "--header",
                "Host: " + address,
                "--oauth2-bearer",
                TOKEN,
                "https://" + host + "/metrics");
        String metrics = exec.need(call(), request, "");
        assertThat(metrics).contains("sfo_group_serving");
        exec.need(call(), List.of("promtool", "check", "metrics"), metrics);
    }

    private JsonNode awaitSeries(String query) {
        return await(query)
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> series(query, ""), found -> !found.isEmpty());
    }

    /** @param time a Unix timestamp; empty for now */
    private JsonNode series(String query, String time) throws Exception {
        return api("query", "--data-urlencode", "query=" + query, "--data", "time=" + time)
                .path("result");
    }

    private JsonNode api(String path, String... options) throws Exception {
        List<String> argv = new ArrayList<>(curl("http://127.0.0.1:9090/api/v1/" + path));
        argv.addAll(List.of(options));
        return Json.MAPPER.readTree(exec.need(call(), argv, "")).path("data");
    }

    private List<String> curl(String... arguments) {
        return lab.atClient(Stream.concat(Stream.of("curl", "-sSf", "--noproxy", "*"), Stream.of(arguments))
                .toList());
    }

    private static Call call() {
        return Call.within(Duration.ofMinutes(1));
    }
}
