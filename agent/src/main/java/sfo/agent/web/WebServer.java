package sfo.agent.web;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.startup.HttpLimits;
import sfo.agent.tls.WebTls;
import sfo.config.load.Monitoring;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;

/** Serves {@link Routes} over HTTP, with its own threads, so that no client can slow down the rest of the agent. */
public final class WebServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);
    private static final int THREADS = 6;
    private static final int WAITING = 32;
    private static final int SHORTEST_TOKEN = 16;

    private final HttpServer server;
    private final ThreadPoolExecutor workers;

    private WebServer(HttpServer server, ThreadPoolExecutor workers) {
        this.server = server;
        this.workers = workers;
    }

    /** @throws IOException if the address, the certificate or the token cannot be used */
    public static WebServer start(Monitoring.Http settings, Routes routes) throws IOException {
        HttpLimits.apply();
        Access access = new Access(settings.names(), token(settings.tokenFile()));
        HttpServer server;
        if (settings.tls().isPresent()) {
            HttpsConfigurator tls =
                    new HttpsConfigurator(WebTls.context(settings.tls().get()));
            HttpsServer secure = HttpsServer.create(settings.listen(), WAITING);
            secure.setHttpsConfigurator(tls);
            server = secure;
        } else {
            server = HttpServer.create(settings.listen(), WAITING);
        }
        ThreadPoolExecutor workers = new ThreadPoolExecutor(
                THREADS, THREADS, 30, TimeUnit.SECONDS, new ArrayBlockingQueue<>(WAITING), task -> {
                    Thread thread = new Thread(task, "http");
                    thread.setDaemon(true);
                    return thread;
                });
        workers.allowCoreThreadTimeOut(true);
        server.setExecutor(workers);
        server.createContext("/", exchange -> {
            try (exchange) {
                send(exchange, answer(exchange, access, routes));
            }
        });
        server.start();
        return new WebServer(server, workers);
    }

    private static Optional<String> token(Optional<Path> file) throws IOException {
        if (file.isEmpty()) {
            return Optional.empty();
        }
        try {
            String token = SecretFile.firstLine(file.get());
            if (token.length() < SHORTEST_TOKEN) {
                throw new IOException(file.get() + ": expected a token of at least " + SHORTEST_TOKEN
                        + " characters; to create one, run: openssl rand -hex 24 > " + file.get());
            }
            return Optional.of(token);
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Response answer(HttpExchange exchange, Access access, Routes routes) {
        Headers request = exchange.getRequestHeaders();
        if (!access.allowsHost(request.getOrDefault("Host", List.of()))) {
            return Response.text(
                    421, "Unknown host name. Use an IP address, or add the name to http.names in the settings.");
        }
        if (!access.isAuthorized(request.getFirst("Authorization"))) {
            exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"simple-failover\", charset=\"UTF-8\"");
            return Response.text(401, "Send the token as a bearer token, or as the password with any user name.");
        }
        if (!List.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            return Response.text(405, "This interface is read-only. Make changes on the command line.");
        }
        String path = Objects.requireNonNullElse(exchange.getRequestURI().getRawPath(), "");
        if (path.startsWith("/api/") && "cross-site".equals(request.getFirst("Sec-Fetch-Site"))) {
            return Response.text(403, "Other sites may not use the API.");
        }
        try {
            return routes.get(path);
        } catch (IOException | RuntimeException e) {
            LOG.warn("Cannot answer {}", path, e);
            return Response.text(503, "The agent cannot answer now. See its log.");
        }
    }

    private static void send(HttpExchange exchange, Response response) throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", response.type);
        headers.set("Cache-Control", "no-store");
        headers.set(
                "Content-Security-Policy",
                "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'");
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        boolean head = exchange.getRequestMethod().equals("HEAD");
        exchange.sendResponseHeaders(response.status, head ? -1 : response.body.length);
        if (!head) {
            exchange.getResponseBody().write(response.body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        workers.shutdownNow();
    }
}
