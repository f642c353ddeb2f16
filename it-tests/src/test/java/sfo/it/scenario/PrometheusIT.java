package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.secretFile;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.config.load.Settings;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;

/** Prometheus, on the clients' host, scrapes both agents with TLS and a token through a resync and a failover. */
@LongTest
class PrometheusIT extends Scenario {
    private static final Path SHIPPED =
            Path.of("../agent/monitoring").toAbsolutePath().normalize();
    private static final String TOKEN = "a-token-for-this-test-only";
    private static final String BAR = "\\[#+-+] \\d+%, [\\d.]+[KM]/s, \\w+ left";
    private static final String CURL = "curl -sSf --noproxy '*' ";

    @Test
    void shippedRulesAndDashboardWorkOnRealMetrics() throws Exception {
        create(localServers().tools("prometheus", "promtool", "curl"));
        Shell.LOCAL.output("promtool", "check", "rules", "--lint-fatal", SHIPPED + "/alerts.yml");
        Shell.LOCAL.output("promtool", "test", "rules", SHIPPED + "/alerts-test.yml");
        Path token = secretFile(cluster.folder().resolve("token"), TOKEN);
        cluster.nodes().forEach(node -> node.addSettings("""
                sfo.http { listen = "0.0.0.0:7802", token-file = "%1$s", key = "%2$s.key", certificate = "%2$s.crt" }
                """.formatted(token, cluster.folder() + "/keys/" + node)));
        cluster.serve();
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
        cluster.nodes().forEach(this::lint);

        cluster.awaitReady(a);
        a.cutPower();
        awaitSeries("ALERTS{alertname='SfoAgentDown', instance='10.77.0.11:7802'}");
        awaitSeries("ALERTS{alertname='SfoApplianceDown', member='a'}");
        awaitSeries("ALERTS{alertname='SfoGroupNotServed', group='demo'}");
        b.sfo.whenReady("failover demo");
        awaitSeries("sfo_group_role{appliance='b', role='active'} == 1");
        awaitSeries("sfo_operation_duration_seconds{operation='failover'} > 0 and sfo_operation_success == 1");
        awaitSeries("absent(ALERTS{alertname='SfoGroupNotServed'})");
        lint(b);
        assertThat(api("rules").at("/groups/0/rules"))
                .isNotEmpty()
                .allMatch(rule -> rule.path("health").asText().equals("ok"));
    }

    private void startPrometheus() throws IOException {
        Path directory = cluster.folder();
        Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 2s, evaluation_interval: 2s}
                rule_files: ["%s/alerts.yml"]
                scrape_configs:
                  - job_name: sfo
                    scheme: https
                    authorization: {credentials_file: token}
                    tls_config: {ca_file: keys/ca.crt, server_name: %s}
                    static_configs:
                      - targets: ["10.77.0.11:7802", "10.77.0.12:7802"]
                """.formatted(SHIPPED, Settings.Tls.MEMBER));
        client().spawn("""
                prometheus --config.file=%1$s/prometheus.yml --storage.tsdb.path=%1$s/prometheus \\
                    --web.listen-address=127.0.0.1:9090
                """.formatted(directory));
        until("Prometheus is ready", () -> client().succeeds(CURL + "http://127.0.0.1:9090/-/ready"));
    }

    /** Runs a resync that lasts long enough for the agent's periodic observation to see it. */
    private void resyncSlowly() {
        a.sfo.must("cdp disable tank -y");
        a.sh("dd if=/dev/urandom of=" + TANK + "/changes bs=1M count=45 conv=fsync");
        // Set the rate limit only now, because it would also have slowed down the initial copy.
        a.addSettings("sfo.resync-limit = 1M");
        a.killAgent();
        cluster.start();
        a.sfo.awaitServing();
        a.sfo.must("cdp enable tank");
    }

    private void assertProgressIsShownButNotStored() {
        String measureJournal = "cd " + a.data() + "/journal; wc -c *";
        awaitCopied(5L << 20);
        String journal = a.sh(measureJournal);
        for (Node node : cluster.nodes()) {
            assertThat(node.sfo.text("status")).containsPattern(BAR).contains("copying");
            assertThat(node.sfo.text("cdp show")).containsPattern(BAR).contains("copying");
        }
        awaitCopied(15L << 20);
        assertThat(a.sh(measureJournal)).contains(".log").isEqualTo(journal);
    }

    private void awaitCopied(long bytes) {
        a.sfo.await(
                bytes + " bytes are copied",
                s -> s.mirror().at("/resync/doneBytes").asLong() >= bytes);
    }

    private void assertEveryPanelHasData(String time) throws IOException {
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

    private void lint(Node node) {
        client().sh(CURL + """
                --cacert %1$s/keys/ca.crt --resolve %2$s:7802:%3$s --header 'Host: %3$s' --oauth2-bearer %4$s \\
                    https://%2$s:7802/metrics >/run/metrics
                grep sfo_group_serving /run/metrics
                promtool check metrics </run/metrics
                """.formatted(cluster.folder(), Settings.Tls.MEMBER, node.address(), TOKEN));
    }

    private JsonNode awaitSeries(String query) {
        return Wait.until(query, () -> series(query, ""), found -> !found.isEmpty());
    }

    /** @param time a Unix timestamp; empty for now */
    private JsonNode series(String query, String time) throws IOException {
        return api("query?time=" + time + "&query=" + URLEncoder.encode(query, StandardCharsets.UTF_8))
                .path("result");
    }

    private JsonNode api(String path) throws IOException {
        String response = client().sh(CURL + "'http://127.0.0.1:9090/api/v1/" + path + "'");
        return Json.MAPPER.readTree(response).path("data");
    }
}
