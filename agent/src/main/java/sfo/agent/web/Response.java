package sfo.agent.web;

import java.nio.charset.StandardCharsets;
import sfo.protocol.json.Json;

final class Response {
    static final String JSON = "application/json";

    final int status;
    final String type;
    final byte[] body;

    Response(int status, String type, byte[] body) {
        this.status = status;
        this.type = type;
        this.body = body;
    }

    static Response text(int status, String text) {
        return new Response(status, "text/plain; charset=utf-8", (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    static Response tooManyLogins() {
        return text(429, "Too many wrong tokens. Wait a minute, then try again.");
    }

    static Response json(Object value) {
        return new Response(200, JSON, Json.bytes(value));
    }
}
