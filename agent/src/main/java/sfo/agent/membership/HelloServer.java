package sfo.agent.membership;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.startup.HttpLimits;
import sfo.agent.tls.Tls;
import sfo.protocol.json.Json;
import sfo.protocol.peer.Ciphers;
import sfo.protocol.peer.Hello;

/**
 * Answers {@code GET /hello} on its own port for clients with a certificate from our CA. It is independent of the actor
 * system, so an agent still answers while it is downed, quarantined or restarting.
 */
public final class HelloServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(HelloServer.class);
    private static final int THREADS = 8;
    /**
     * The maximum number of threads for requests other than hellos. The remaining threads stay free for hellos, so a
     * busy agent never appears dead.
     */
    private static final int REQUEST_THREADS = 4;

    static {
        HttpLimits.apply();
    }

    private final HttpsServer server;
    private final ThreadPoolExecutor workers;
    private final Semaphore requests = new Semaphore(REQUEST_THREADS);
    private volatile @Nullable List<PeerEndpoint<?>> endpoints;

    /**
     * @param self called on any of the server's threads, must not block
     * @throws IOException if the port cannot be bound
     */
    public HelloServer(String host, int port, SSLContext tls, Supplier<Hello> self) throws IOException {
        server = HttpsServer.create(new InetSocketAddress(host, port), 64);
        server.setHttpsConfigurator(new HttpsConfigurator(tls) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters both = getSSLContext().getDefaultSSLParameters();
                both.setProtocols(new String[] {"TLSv1.3"});
                both.setNeedClientAuth(true);
                both.setCipherSuites(Ciphers.fastestFirst(both.getCipherSuites()));
                parameters.setSSLParameters(both);
            }
        });
        server.createContext("/hello", exchange -> answer(exchange, self));
        // When the pool and queue are full, connections are dropped. Peers retry after a second.
        workers = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                30,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(64),
                Thread.ofPlatform().daemon().name("hello").factory());
        workers.allowCoreThreadTimeOut(true);
        server.setExecutor(workers);
        server.createContext("/", this::dispatch);
        server.start();
    }

    /** Until this is called, requests other than hellos are answered with status 503. */
    public void serve(List<PeerEndpoint<?>> all) {
        endpoints = List.copyOf(all);
    }

    private void dispatch(HttpExchange exchange) throws IOException {
        try (exchange) {
            List<PeerEndpoint<?>> known = endpoints;
            if (known == null || !requests.tryAcquire()) {
                exchange.sendResponseHeaders(503, -1);
                return;
            }
            try {
                String path = exchange.getRequestURI().getPath();
                Optional<PeerEndpoint<?>> endpoint =
                        known.stream().filter(one -> one.path().equals(path)).findFirst();
                if (endpoint.isPresent() && exchange.getRequestMethod().equals("POST")) {
                    answer((HttpsExchange) exchange, endpoint.get());
                } else {
                    exchange.sendResponseHeaders(endpoint.isPresent() ? 405 : 404, -1);
                }
            } finally {
                requests.release();
            }
        } catch (RuntimeException e) {
            log.error("failed to answer {}", exchange.getRequestURI(), e);
            throw e;
        }
    }

    private static void answer(HttpsExchange exchange, PeerEndpoint<?> endpoint) throws IOException {
        String caller =
                Tls.commonName((X509Certificate) exchange.getSSLSession().getPeerCertificates()[0]);
        String request = new String(exchange.getRequestBody().readNBytes(endpoint.maxBytes()), StandardCharsets.UTF_8);
        Supplier<Object> work;
        try {
            work = endpoint.prepare(caller, request);
        } catch (UncheckedIOException e) {
            log.warn("{} sent a malformed request to {}: {}", caller, endpoint.path(), e.getMessage());
            exchange.sendResponseHeaders(400, -1);
            return;
        }
        // The headers go first, so that the caller can tell a slow answer from an unreachable agent.
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().flush();
        Object result = work.get();
        exchange.getResponseBody().write(result instanceof byte[] raw ? raw : Json.bytes(result));
    }

    private static void answer(HttpExchange exchange, Supplier<Hello> self) throws IOException {
        try (exchange) {
            if (!exchange.getRequestMethod().equals("GET")) {
                exchange.sendResponseHeaders(405, -1);
                return;
            }
            byte[] body = Json.bytes(self.get());
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        } catch (RuntimeException e) {
            log.error("failed to answer a hello request", e);
            throw e;
        }
    }

    @Override
    public void close() {
        server.stop(0);
        workers.shutdownNow();
    }
}
