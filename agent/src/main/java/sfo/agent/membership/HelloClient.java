package sfo.agent.membership;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.protocol.json.Json;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.Hello;

/** The client of a peer's hello endpoint. It reuses connections, so polling every second is cheap. */
public final class HelloClient implements AutoCloseable {
    private static final Duration ANSWER = Duration.ofSeconds(1);
    /**
     * The longest timeout. It allows for a TLS handshake between busy hosts, and bounds how late a returning peer is
     * noticed.
     */
    private static final Duration LONGEST = Duration.ofSeconds(4);

    private static final Duration RESULT = Duration.ofSeconds(15);

    private final ExecutorService threads = Executors.newFixedThreadPool(
            2, Thread.ofPlatform().daemon().name("hello-client").factory());
    private final HttpClient http;
    private final SSLSocketFactory sockets;
    /** The timeout for each appliance. It doubles after each timeout, and a prompt answer resets it. */
    private final Map<String, Duration> limits = new ConcurrentHashMap<>();

    public HelloClient(SSLContext tls) {
        sockets = tls.getSocketFactory();
        http = HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_1_1)
                .executor(threads)
                .build();
    }

    /**
     * Sends a hello, with a timeout of one to four seconds. Fails with an {@link IOException}, possibly inside a
     * {@link CompletionException}, if there is no answer, or if the certificate or the answer names another appliance.
     */
    public CompletableFuture<Hello> ask(Settings.Peer peer) {
        HttpRequest request = HttpRequest.newBuilder(uri(peer, "/hello"))
                .timeout(limits.getOrDefault(peer.appliance(), ANSWER))
                .GET()
                .build();
        long asked = System.nanoTime();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .whenComplete((answer, error) -> {
                    if (isLate(error)) {
                        limits.compute(peer.appliance(), (name, last) -> longer(last));
                    } else if (System.nanoTime() - asked < ANSWER.toNanos() / 2) {
                        limits.remove(peer.appliance());
                    }
                })
                .thenApply(answer -> read(peer, answer));
    }

    /**
     * Calls a {@link PeerEndpoint}. Fails after 4 s if the peer does not accept the request, and after 15 s if the peer
     * sends no result. Fails with {@link PeerEndpoint.Unknown} if the peer's release lacks the endpoint.
     */
    public <R> CompletableFuture<R> post(Settings.Peer peer, String path, Object request, Class<R> result) {
        HttpRequest post = HttpRequest.newBuilder(uri(peer, path))
                .timeout(LONGEST)
                .POST(HttpRequest.BodyPublishers.ofByteArray(Json.bytes(request)))
                .build();
        return http.sendAsync(post, HttpResponse.BodyHandlers.ofByteArray())
                .thenApply(answer -> body(peer, path, answer))
                .thenApply(body -> Json.read(new String(body, StandardCharsets.UTF_8), result))
                .orTimeout(RESULT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Calls an endpoint that answers with bulk data. It blocks, which costs far less processor time than {@link #post}. */
    public byte[] download(Settings.Peer peer, String path, Object request) throws IOException {
        var connection = (HttpsURLConnection) uri(peer, path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setSSLSocketFactory(sockets);
        connection.setConnectTimeout((int) LONGEST.toMillis());
        connection.setReadTimeout((int) RESULT.toMillis());
        connection.setInstanceFollowRedirects(false);
        connection.setDoOutput(true);
        try (OutputStream body = connection.getOutputStream()) {
            body.write(Json.bytes(request));
        }
        requireAnswer(peer, path, connection.getServerCertificates(), connection.getResponseCode());
        try (InputStream body = connection.getInputStream()) {
            return body.readAllBytes();
        }
    }

    /** Why a call of {@link #post} failed, for an operator. */
    public static String describe(Throwable error) {
        Throwable cause =
                error instanceof CompletionException ? Objects.requireNonNullElse(error.getCause(), error) : error;
        if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
            return "timed out";
        }
        if (cause instanceof PeerEndpoint.Unknown) {
            return "its agent is an older release";
        }
        return cause instanceof ConnectException
                ? "cannot connect to its agent"
                : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }

    private static byte[] body(Settings.Peer peer, String path, HttpResponse<byte[]> answer) {
        try {
            requireAnswer(peer, path, answer.sslSession().orElseThrow().getPeerCertificates(), answer.statusCode());
            return answer.body();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static void requireAnswer(Settings.Peer peer, String path, Certificate[] chain, int status)
            throws IOException {
        String certified = Tls.commonName((X509Certificate) chain[0]);
        if (!certified.equals(peer.appliance())) {
            throw new IOException("its address responded with the certificate of \"" + certified + "\"");
        }
        switch (status) {
            case 200 -> {}
            case 404 -> throw new PeerEndpoint.Unknown(path);
            case 503 -> throw new IOException("the agent is starting or busy");
            default -> throw new IOException("HTTP status " + status);
        }
    }

    private static URI uri(Settings.Peer peer, String path) {
        return URI.create("https://" + Endpoints.of(peer.host(), peer.helloPort()) + path);
    }

    private static boolean isLate(@Nullable Throwable error) {
        return error instanceof HttpTimeoutException
                || (error != null && error.getCause() instanceof HttpTimeoutException);
    }

    private static Duration longer(@Nullable Duration last) {
        Duration twice = (last == null ? ANSWER : last).multipliedBy(2);
        return twice.compareTo(LONGEST) < 0 ? twice : LONGEST;
    }

    private static Hello read(Settings.Peer peer, HttpResponse<String> answer) {
        try {
            if (answer.statusCode() != 200) {
                throw new IOException("expected a hello, got HTTP status " + answer.statusCode());
            }
            SSLSession session = answer.sslSession().orElseThrow();
            String certified = Tls.commonName((X509Certificate) session.getPeerCertificates()[0]);
            Hello hello = Json.read(answer.body(), Hello.class);
            if (!certified.equals(peer.appliance()) || !hello.appliance().equals(peer.appliance())) {
                throw new IOException("at " + Endpoints.of(peer.host(), peer.helloPort()) + " expected the appliance \""
                        + peer.appliance() + "\", but \"" + hello.appliance()
                        + "\" responded with the certificate of \""
                        + certified + "\": correct sfo.peers in the settings file");
            }
            return hello;
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
