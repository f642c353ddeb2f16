package sfo.agent.web;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admits or refuses a request, and passes it to its route. */
record Dispatcher(Access access, Supplier<Optional<String>> readToken, Logins logins, Routes routes) {
    private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);
    private static final Map<String, Actions.Step> STEPS = Map.of(
            "/api/v1/actions/plan", Actions.Step.PLAN,
            "/api/v1/actions/run", Actions.Step.RUN,
            "/api/v1/actions/browse", Actions.Step.BROWSE);
    private static final String SESSION = "/api/v1/session";
    private static final String TOKEN = "X-Operator-Token";
    private static final int MAX_BODY = 8 << 10;

    Response answer(HttpExchange exchange) {
        Headers request = exchange.getRequestHeaders();
        if (!access.allowsHost(request.getOrDefault("Host", List.of()))) {
            return Response.text(
                    421,
                    "Unknown host name. Use an IP address, or add the name to http.names. For remote access, see: sfo dashboard set -h");
        }
        String path = Objects.requireNonNullElse(exchange.getRequestURI().getRawPath(), "");
        if (path.equals(SESSION)) {
            return session(exchange);
        }
        // The page holds no data, and has to load before it can ask for a token.
        Logins.Verdict verdict = Routes.isFile(path) ? Logins.Verdict.ACCEPTED : mayRead(exchange);
        if (verdict == Logins.Verdict.LIMITED) {
            return Response.tooManyLogins();
        }
        if (verdict == Logins.Verdict.REJECTED) {
            // A challenge would make the browser put its own prompt over the page's form.
            if (!request.containsKey(Sessions.HEADER)) {
                exchange.getResponseHeaders()
                        .set("WWW-Authenticate", "Basic realm=\"simple-failover\", charset=\"UTF-8\"");
            }
            return Response.text(401, "Send the token as a bearer token, or as the password with any user name.");
        }
        try {
            Actions.Step step = STEPS.get(path);
            return step != null ? act(exchange, step) : read(exchange, path);
        } catch (IOException | RuntimeException e) {
            LOG.warn("Cannot answer {}", path, e);
            return Response.text(503, "The agent cannot answer now. See its log.");
        }
    }

    private Logins.Verdict mayRead(HttpExchange exchange) {
        return readToken
                .get()
                .map(routes.actions()::tokensWith)
                .filter(tokens ->
                        !routes.actions().sessions.has(header(exchange, Sessions.HEADER), tokens, Sessions.READING))
                .map(tokens -> logins.check(
                        exchange.getRemoteAddress().getAddress(),
                        Access.presented(header(exchange, "Authorization")),
                        tokens))
                .orElse(Logins.Verdict.ACCEPTED);
    }

    /** POST signs in with any of the tokens, and DELETE signs out. */
    private Response session(HttpExchange exchange) {
        if (!Access.isSameOrigin(exchange.getRequestHeaders())) {
            return Response.text(403, "Other sites may not use the API.");
        }
        Actions actions = routes.actions();
        String id = header(exchange, Sessions.HEADER);
        if (exchange.getRequestMethod().equals("DELETE")) {
            actions.sessions.signOut(id);
            return Response.text(200, "Signed out.");
        }
        if (!exchange.getRequestMethod().equals("POST")) {
            exchange.getResponseHeaders().set("Allow", "POST, DELETE");
            return Response.text(405, "This path needs a POST or DELETE request.");
        }
        String token = header(exchange, TOKEN).strip();
        return switch (logins.check(
                exchange.getRemoteAddress().getAddress(),
                token,
                actions.tokensWith(readToken.get().orElse("")))) {
            case ACCEPTED -> actions.signIn(id, token);
            case REJECTED -> Response.text(403, "This is none of the dashboard's tokens.");
            case LIMITED -> Response.tooManyLogins();
        };
    }

    private Response read(HttpExchange exchange, String path) throws IOException {
        if (!List.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            return Response.text(405, "This path is read-only.");
        }
        if (path.startsWith("/api/") && header(exchange, "Sec-Fetch-Site").equals("cross-site")) {
            return Response.text(403, "Other sites may not use the API.");
        }
        return path.equals("/api/v1/actions")
                ? routes.actions().state(header(exchange, Sessions.HEADER))
                : routes.get(path);
    }

    /**
     * Handles a request to plan or run an action. Its token or session is sent in a custom header, which browsers never
     * add automatically and other sites cannot set.
     */
    private Response act(HttpExchange exchange, Actions.Step step) throws IOException {
        if (!exchange.getRequestMethod().equals("POST")) {
            exchange.getResponseHeaders().set("Allow", "POST");
            return Response.text(405, "This path needs a POST request.");
        }
        if (!Access.isSameOrigin(exchange.getRequestHeaders())) {
            return Response.text(403, "Other sites may not use the API.");
        }
        return routes.actions()
                .post(
                        step,
                        exchange.getRemoteAddress().getAddress(),
                        header(exchange, TOKEN).strip(),
                        header(exchange, Sessions.HEADER),
                        new String(exchange.getRequestBody().readNBytes(MAX_BODY), StandardCharsets.UTF_8));
    }

    private static String header(HttpExchange exchange, String name) {
        return Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst(name), "");
    }
}
