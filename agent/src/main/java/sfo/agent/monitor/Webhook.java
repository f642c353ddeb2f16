package sfo.agent.monitor;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import sfo.config.load.WebhookAddress;
import sfo.protocol.json.Json;

/** Posts each message as JSON, in the format that the URL's prefix names. */
record Webhook(URI url) implements Channel {
    @Override
    public String name() {
        return "webhook " + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
    }

    @Override
    public void send(Message message) throws IOException {
        WebhookBodies.Post post =
                WebhookBodies.of(WebhookAddress.parse(url.toString()).orElseThrow(), message);
        byte[] body = Json.bytes(post.body());
        HttpURLConnection connection = (HttpURLConnection) post.url().toURL().openConnection();
        try {
            connection.setConnectTimeout((int) LIMIT.toMillis());
            connection.setReadTimeout((int) LIMIT.toMillis());
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty("Content-Type", "application/json");
            // Discord refuses requests without a name of their own.
            connection.setRequestProperty("User-Agent", "simple-failover");
            if (url.getUserInfo() != null) {
                connection.setRequestProperty(
                        "Authorization",
                        "Basic "
                                + Base64.getEncoder()
                                        .encodeToString(url.getUserInfo().getBytes(StandardCharsets.UTF_8)));
            }
            connection.setDoOutput(true);
            connection.setFixedLengthStreamingMode(body.length);
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body);
            }
            int status = connection.getResponseCode();
            String answer = "the receiver answered with HTTP status " + status;
            if (status >= 500 || status == 408 || status == 429) {
                throw new IOException(answer);
            } else if (status / 100 != 2) {
                throw new Channel.Rejected(answer);
            }
        } finally {
            connection.disconnect();
        }
    }
}
