package sfo.it.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import sfo.it.cluster.Wait;
import sfo.protocol.json.Json;

/** Collects the alerts that agents post to a loopback port. */
public final class WebhookReceiver implements AutoCloseable {
    public final List<JsonNode> alerts = new CopyOnWriteArrayList<>();
    private final HttpServer server;

    public WebhookReceiver() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            alerts.add(Json.MAPPER.readTree(exchange.getRequestBody()));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/hook";
    }

    /** The first alert whose fields have these values. */
    public Optional<JsonNode> find(Map<String, String> fields) {
        return alerts.stream()
                .filter(alert -> fields.keySet().stream()
                        .allMatch(name -> alert.path(name).asText().equals(fields.get(name))))
                .findFirst();
    }

    public JsonNode await(Map<String, String> fields) {
        return Wait.until("an alert with " + fields, () -> find(fields), Optional::isPresent)
                .orElseThrow();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
