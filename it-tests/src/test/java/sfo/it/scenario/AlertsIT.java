package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.harness.WebhookReceiver;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** An administrator is told of a power cut, follows the alert, and is told when all is well again. */
@LongTest
class AlertsIT extends Scenario {
    private int httpPort;

    @Test
    void powerCutIsReportedAndClearedAlthoughAnotherReceiverHangs() throws IOException {
        create(simulatedHosts());
        httpPort = Ports.reserve();
        WebhookReceiver receiver = cluster.closeAtEnd(new WebhookReceiver());
        ServerSocket hanging = cluster.closeAtEnd(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        b.addSettings("""
                sfo.http.listen = "127.0.0.1:%d"
                sfo.alerts.webhooks = [ "http://127.0.0.1:%d/", "%s" ]
                sfo.alerts.volume-full-percent = 100
                """.formatted(httpPort, hanging.getLocalPort(), receiver.url()));
        cluster.serve();
        a.sfo.expect(3, "alert test"); // Appliance a has no alert channel.
        assertThat(b.sfo.expect(5, "alert test").json().path("body").findValuesAsText("error"))
                .containsExactly("Read timed out", "");
        assertThat(get("/healthz")).isEqualTo("ok\n");
        assertThat(b.sfo.must("alert list").json()).isEmpty();
        assertThat(receiver.find(Map.of("kind", "APPLIANCE_DOWN"))).isEmpty();

        a.cutPower();
        JsonNode down = receiver.await(alert("FIRING", "a is down"));
        assertThat(down.path("detail").asText()).contains("would proceed and lose no write");
        assertThat(get("/api/v1/overview")).contains("a is down");
        b.sfo.must(down.path("command").asText().substring("sfo ".length()));
        receiver.await(alert("EVENT", "failover of group demo succeeded"));
        Wait.until(
                "the consequence is listed",
                () -> b.sfo.text("alert list"),
                text -> text.contains("the mirror of demo/tank is degraded"));

        b.killAgent();
        cluster.start();
        receiver.await(alert("CLEARED", "a is down"));
        b.sfo.whenReady("undo demo");
        receiver.await(alert("EVENT", "undo of group demo succeeded"));
        assertThat(receiver.alerts)
                .filteredOn(alert -> alert.path("state").asText().equals("FIRING"))
                .map(alert -> alert.path("kind").asText())
                .filteredOn(kind -> !kind.equals("MONITORING_FAILED"))
                .as("what the power cut and its undo have raised")
                .isSubsetOf("APPLIANCE_DOWN", "GROUP_NOT_SERVED");
        assertThat(receiver.alerts).map(alert -> alert.path("title").asText()).doesNotHaveDuplicates();
    }

    @Test
    void theStandbyShowsWhatOnlyTheActiveApplianceKnows() {
        create(localServers().tools("curl"));
        cluster.nodes().forEach(node -> node.addSettings("sfo.http.listen = \"127.0.0.1:7802\""));
        cluster.serve();
        a.sh("cd " + Cluster.TANK
                + "; fallocate -l $(($(df -B1K --output=avail . | tail -n 1) - 300))K film; sync -f .");

        Wait.until("the standby has the alert", () -> b.sfo.text("status"), text -> text.contains("% full"));
        assertThat(a.sfo.text("status")).contains("critical: volume demo/tank is 99% full");
        assertThat(b.sfo.text("alert list")).contains("on a, run: sfo volume show demo/tank");
        assertThat(a.sfo.text("cdp show demo/tank")).containsPattern("99% used, \\S+ free");
        String curl = "curl -sSf --noproxy '*' http://127.0.0.1:7802";
        assertThat(b.sh(curl + "/metrics")).containsPattern("sfo_alert_active\\{.*VOLUME_FULL.*demo/tank.*} 1");
        assertThat(b.sh(curl + "/api/v1/overview")).contains("99% full");

        a.cutPower();
        Wait.until(
                "the silent member's alerts are dropped",
                () -> b.sfo.text("status"),
                text -> text.contains("a is down") && !text.contains("% full"));
    }

    @Test
    void silenceIsNotTakenForHealth() throws IOException {
        create(simulatedHosts());
        httpPort = Ports.reserve();
        b.addSettings("sfo.http.listen = \"127.0.0.1:" + httpPort + "\"\n");
        cluster.serve();
        WebhookReceiver chat = cluster.closeAtEnd(new WebhookReceiver());
        WebhookReceiver deadMan = cluster.closeAtEnd(new WebhookReceiver());
        String refusing = "127.0.0.1:" + Ports.reserve();
        a.sfo.must("alert set --webhook http://" + refusing + "/ --webhook " + chat.url());
        a.sfo.must("alert set --heartbeat " + deadMan.url());
        Wait.until("both members call the switch", deadMan.alerts::size, calls -> calls >= 2);

        a.cutPower();
        chat.await(alert("FIRING", "a is down"));
        int calls = deadMan.alerts.size();
        chat.await(alert("FIRING", "the agent cannot deliver to webhook " + refusing));
        assertThat(get("/metrics")).containsPattern("sfo_alert_channel_up\\{.*" + refusing + ".*} 0");
        assertThat(deadMan.alerts).as("calls in an interval without service").hasSize(calls);

        b.sfo.must("failover demo -y");
        Wait.until("the calls resume", deadMan.alerts::size, now -> now > calls);
        b.sfo.expect(5, "alert set --webhook " + chat.url());
        chat.await(alert("CLEARED", "the agent cannot deliver to webhook " + refusing));
    }

    private static Map<String, String> alert(String state, String summary) {
        return Map.of("state", state, "summary", summary);
    }

    private String get(String path) throws IOException {
        try (InputStream in =
                URI.create("http://127.0.0.1:" + httpPort + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
