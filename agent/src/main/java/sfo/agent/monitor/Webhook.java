package sfo.agent.monitor;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import sfo.config.load.WebhookAddress;
import sfo.protocol.json.Json;

/** Posts each message as JSON, in the format that the URL's prefix names. */
record Webhook(URI url) implements Channel {
    @Override
    public String name() {
        return "webhook " + host(url);
    }

    /** The part of a URL that contains no secret. */
    static String host(URI url) {
        return url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
    }

    @Override
    public void send(Message message) throws IOException {
        WebhookBodies.Post post =
                WebhookBodies.of(WebhookAddress.parse(url.toString()).orElseThrow(), message);
        request(post.url(), Optional.of(Json.bytes(post.body())));
    }

    /** A POST with a JSON body, or else a GET. */
    static void request(URI url, Optional<byte[]> body) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection();
        try {
            connection.setConnectTimeout((int) LIMIT.toMillis());
            connection.setReadTimeout((int) LIMIT.toMillis());
            connection.setInstanceFollowRedirects(false);
            // Discord refuses requests without a name of their own.
            connection.setRequestProperty("User-Agent", "simple-failover");
            if (url.getUserInfo() != null) {
                connection.setRequestProperty(
                        "Authorization",
                        "Basic "
                                + Base64.getEncoder()
                                        .encodeToString(url.getUserInfo().getBytes(StandardCharsets.UTF_8)));
            }
            if (body.isPresent()) {
                connection.setRequestProperty("Content-Type", "application/json");
                connection.setDoOutput(true);
                connection.setFixedLengthStreamingMode(body.get().length);
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(body.get());
                }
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
