package sfo.agent.web;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sfo.agent.startup.HttpLimits;
import sfo.agent.tls.Secrets;
import sfo.agent.tls.WebTls;
import sfo.config.load.Monitoring;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;

/** Serves {@link Routes} over HTTP, with its own threads, so that no client can slow down the rest of the agent. */
public final class WebServer implements AutoCloseable {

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
        Optional<String> hash = token(settings.tokenFile()).map(Secrets::hash);
        return start(settings, () -> hash, routes);
    }

    /** @param readToken supplies the current hash of the read-only token; the token file in the settings is ignored */
    public static WebServer start(Monitoring.Http settings, Supplier<Optional<String>> readToken, Routes routes)
            throws IOException {
        HttpLimits.apply();
        Dispatcher dispatcher =
                new Dispatcher(new Access(settings.names()), readToken, new Logins(System::nanoTime), routes);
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
                THREADS,
                THREADS,
                30,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(WAITING),
                Thread.ofPlatform().daemon().name("http").factory());
        workers.allowCoreThreadTimeOut(true);
        server.setExecutor(workers);
        server.createContext("/", exchange -> {
            try (exchange) {
                send(exchange, dispatcher.answer(exchange));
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

    private static void send(HttpExchange exchange, Response response) throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", response.type);
        headers.set("Cache-Control", "no-store");
        headers.set(
                "Content-Security-Policy",
                "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'");
        headers.set("X-Frame-Options", "DENY");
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
