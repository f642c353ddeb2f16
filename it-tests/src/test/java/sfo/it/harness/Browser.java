package sfo.it.harness;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.Ports;

/** Headless Chromium, driven through the WebDriver protocol. Needs {@code chromium} and {@code chromedriver} on the PATH. */
public final class Browser implements AutoCloseable {
    /** The browser resolves this name to loopback. Unlike an address on loopback, it is not a secure context. */
    public static final String HOST = "appliance.test";

    public static final String TAB = "\uE004";
    public static final String ENTER = "\uE007";
    public static final String CONTROL = "\uE009";

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String ELEMENT = "element-6066-11e4-a52e-4f735466cecf";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Process driver;
    private String url;

    private Browser(Process driver, int port) {
        this.driver = driver;
        this.url = "http://127.0.0.1:" + port;
    }

    /** Starts a browser on an appliance. The driver runs on this machine's loopback and reaches it through a pipe. */
    public static Browser start(Node node) throws IOException {
        return start(node, home(node));
    }

    /** @param home the directory for the browser's files */
    public static Browser start(Shell host, Path home) throws IOException {
        Path directory = Files.createDirectories(home);
        String command = host
                .command(List.of(Exec.find("chromium").orElseThrow().toString()))
                .stream()
                .map(argument -> "'" + argument.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(
                directory.resolve("chromium"),
                "#!/bin/sh\nexport HOME='" + directory + "'\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        int port = Ports.reserve();
        Process driver = new ProcessBuilder("chromedriver", "--port=" + port)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("driver.log").toFile())
                .start();
        Browser browser = new Browser(driver, port);
        try {
            browser.createSession(launcher, directory.resolve("profile"));
            return browser;
        } catch (IOException | RuntimeException | AssertionError e) {
            browser.close();
            throw e;
        }
    }

    /** Imports an authority for the browsers that are started later, as a user does in their settings. Needs {@code certutil}. */
    public static void trust(Path home, Path authority) throws IOException {
        String database = "sql:" + Files.createDirectories(home.resolve(".pki/nssdb"));
        Shell.LOCAL.sh("certutil -d " + database + " -N --empty-password; certutil -d " + database
                + " -A -t C,, -n sfo -i " + authority);
    }

    public static Path home(Node node) {
        return node.home().resolveSibling("browser");
    }

    private boolean isReady() {
        try {
            return send(request("/status")).path("ready").asBoolean();
        } catch (IOException notListeningYet) {
            return false;
        }
    }

    private void createSession(Path launcher, Path profile) throws IOException {
        Wait.until("chromedriver is ready", this::isReady);
        List<String> arguments = new ArrayList<>(List.of(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--disable-dev-shm-usage",
                "--hide-scrollbars",
                "--no-proxy-server",
                "--remote-debugging-pipe",
                "--host-resolver-rules=MAP " + HOST + " 127.0.0.1",
                "--user-data-dir=" + profile));
        if (System.getProperty("user.name").equals("root")) {
            arguments.add("--no-sandbox");
        }
        Map<String, Object> wanted = Map.of(
                "goog:chromeOptions", Map.of("binary", launcher.toString(), "args", arguments),
                "goog:loggingPrefs", Map.of("browser", "SEVERE"));
        JsonNode session = post("/session", Map.of("capabilities", Map.of("alwaysMatch", wanted)));
        url += "/session/" + session.path("sessionId").asText();
    }

    public void open(String address) throws IOException {
        post("/url", Map.of("url", address));
    }

    /** Sets the size of the viewport and the system's colour scheme, {@code light} or {@code dark}. */
    public void emulate(int width, int height, String scheme) throws IOException {
        devTools(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        devTools(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    private void devTools(String command, Map<String, ?> parameters) throws IOException {
        post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    /** The value of a JavaScript expression, which can refer to {@code arguments}. */
    public JsonNode evaluate(String expression, String... arguments) throws IOException {
        return post("/execute/sync", Map.of("script", "return " + expression, "args", List.of(arguments)));
    }

    /** The visible text of all matching elements, one per line. */
    public String text(String selector) throws IOException {
        return evaluate(
                        "[...document.querySelectorAll(arguments[0])].map(e => e.innerText ?? e.textContent).join('\\n')",
                        selector)
                .asText();
    }

    public int count(String selector) throws IOException {
        return evaluate("document.querySelectorAll(arguments[0]).length", selector)
                .asInt();
    }

    /** Waits until the matching elements show all of these texts. */
    public void awaitText(String selector, String... texts) {
        Wait.until(
                selector + " shows " + List.of(texts),
                () -> Map.entry(text(selector), text("main")),
                seen -> Stream.of(texts).allMatch(seen.getKey()::contains));
    }

    public void click(String selector) throws IOException {
        JsonNode element = post("/element", Map.of("using", "css selector", "value", selector));
        post("/element/" + element.path(ELEMENT).asText() + "/click", Map.of());
    }

    /** Presses the keys one after the other, wherever the focus is. {@link #CONTROL} is held until the end. */
    public void press(String keys) throws IOException {
        List<Map<String, String>> actions = new ArrayList<>();
        keys.codePoints().mapToObj(Character::toString).forEach(key -> {
            actions.add(Map.of("type", "keyDown", "value", key));
            if (!key.equals(CONTROL)) {
                actions.add(Map.of("type", "keyUp", "value", key));
            }
        });
        if (keys.contains(CONTROL)) {
            actions.add(Map.of("type", "keyUp", "value", CONTROL));
        }
        post("/actions", Map.of("actions", List.of(Map.of("type", "key", "id", "keyboard", "actions", actions))));
    }

    /** Script errors and policy violations since the last call. Failed requests are left out. */
    public List<String> errors() throws IOException {
        List<String> errors = new ArrayList<>();
        for (JsonNode entry : post("/se/log", Map.of("type", "browser"))) {
            if (!entry.path("source").asText().equals("network")) {
                errors.add(entry.path("message").asText());
            }
        }
        return errors;
    }

    /** Saves {@code target/dashboard/NAME.png}. */
    public void screenshot(String name) throws IOException {
        byte[] png = Base64.getDecoder().decode(send(request("/screenshot")).asText());
        Files.write(Files.createDirectories(Path.of("target", "dashboard")).resolve(name + ".png"), png);
    }

    private JsonNode post(String path, Map<String, ?> body) throws IOException {
        return send(request(path).POST(HttpRequest.BodyPublishers.ofByteArray(Json.MAPPER.writeValueAsBytes(body))));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url + path)).timeout(LIMIT);
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException {
        try {
            HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            JsonNode value = Json.MAPPER.readTree(response.body()).path("value");
            if (response.statusCode() != 200) {
                throw new IOException(
                        response.uri() + ": " + value.path("message").asText());
            }
            return value;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for the browser", e);
        }
    }

    @Override
    public void close() {
        List<ProcessHandle> browser = driver.descendants().toList();
        browser.forEach(ProcessHandle::destroyForcibly);
        driver.destroyForcibly();
    }
}
