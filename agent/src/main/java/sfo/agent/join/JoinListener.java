package sfo.agent.join;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.startup.HttpLimits;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.protocol.json.Json;
import sfo.protocol.peer.JoinRequest;

/**
 * Listens on the join port. It uses HTTPS without client certificates, because a new appliance has no certificate yet.
 */
final class JoinListener {
    private static final Logger log = LoggerFactory.getLogger(JoinListener.class);
    private static final int MAX_REQUEST_BYTES = 16 << 10;
    private static final int THREADS = 4;

    interface Admission {
        JoinRequest.Grant admit(JoinRequest request) throws JoinRefused;
    }

    private final HttpsServer server;
    private final ExecutorService workers;

    JoinListener(Settings settings, Admission admission) throws IOException {
        SSLContext tls = Tls.contextWithAuthority(settings.tls());
        HttpLimits.apply();
        server = HttpsServer.create(
                new InetSocketAddress(
                        settings.endpoint().host(), settings.joining().port()),
                16);
        server.setHttpsConfigurator(new HttpsConfigurator(tls) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters only13 = getSSLContext().getDefaultSSLParameters();
                only13.setProtocols(new String[] {"TLSv1.3"});
                parameters.setSSLParameters(only13);
            }
        });
        workers = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(16),
                Thread.ofPlatform().daemon().name("join").factory());
        server.setExecutor(workers);
        server.createContext(JoinRequest.PATH, exchange -> answer(exchange, admission));
        server.start();
    }

    private static void answer(HttpExchange exchange, Admission admission) throws IOException {
        try (exchange) {
            String text = new String(exchange.getRequestBody().readNBytes(MAX_REQUEST_BYTES), StandardCharsets.UTF_8);
            try {
                send(exchange, 200, Json.text(admission.admit(parse(text))));
            } catch (JoinRefused e) {
                log.warn("refused a join from {}: {}", exchange.getRemoteAddress(), e.getMessage());
                send(exchange, 403, String.valueOf(e.getMessage()));
            }
        } catch (RuntimeException e) {
            log.error("failed to answer a join request", e);
            throw e;
        }
    }

    private static JoinRequest parse(String text) throws JoinRefused {
        try {
            return Json.read(text, JoinRequest.class);
        } catch (UncheckedIOException e) {
            throw new JoinRefused("the request is malformed", e);
        }
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    void stop() {
        server.stop(0);
        workers.shutdownNow();
    }
}
