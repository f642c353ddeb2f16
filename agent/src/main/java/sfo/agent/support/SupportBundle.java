package sfo.agent.support;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.protocol.json.Json;
import sfo.protocol.peer.RemoteCommand;

/**
 * Writes a support bundle: a zip file with a fixed list of items. Every item is read on another thread with a time limit,
 * so a hung volume or command costs only that item.
 */
public final class SupportBundle {
    private static final ThreadFactory DAEMONS =
            Thread.ofPlatform().daemon().name("sfo-support-bundle").factory();
    /** The time limit of one item. */
    public static final Duration ITEM_LIMIT = Duration.ofSeconds(15);

    /** The time limit of the whole bundle, as a multiple of the limit for one item. */
    private static final int TOTAL_LIMIT = 4;

    private static final int PARALLEL_COMMANDS = 4;
    private static final int MAX_OUTPUT = 2 << 20;
    private static final String STATUS = "status.json";

    private static final List<Map.Entry<String, String>> COMMANDS = List.of(
            Map.entry("history.json", "history --json"),
            Map.entry("history.txt", "history -v"),
            Map.entry("certificates.json", "cert show --json"),
            Map.entry("alerts.json", "alert list --json"),
            Map.entry("backups.json", "backup list --json"),
            Map.entry("plugins.json", "plugin list --json"),
            Map.entry("status.txt", "status -v"),
            Map.entry("members.json", "members --json"),
            Map.entry("volumes.json", "volume show --json"));

    /** An item that could not be collected. */
    public record Missing(String item, String reason) {}

    /** @param entries the names in the archive */
    public record Summary(String file, List<String> entries, List<Missing> missing) {}

    private final ZipOutputStream zip;
    private final Duration itemLimit;
    private final Call total;
    private final ExecutorService readers = Executors.newCachedThreadPool(DAEMONS);
    private final ExecutorService commands = Executors.newFixedThreadPool(PARALLEL_COMMANDS, DAEMONS);
    private final List<String> entries = new ArrayList<>();
    private final List<Missing> missing = new ArrayList<>();
    private Redaction redaction = new Redaction(List.of());

    private SupportBundle(ZipOutputStream zip, Duration itemLimit) {
        this.zip = zip;
        this.itemLimit = itemLimit;
        this.total = Call.within(itemLimit.multipliedBy(TOTAL_LIMIT));
    }

    /**
     * Creates the file with mode 0600, and removes it again if it cannot be completed.
     *
     * @throws java.nio.file.FileAlreadyExistsException if the file exists; it is left unchanged
     */
    public static Summary write(Path file, BundleSources sources, Instant now, Duration itemLimit) throws IOException {
        OutputStream out = Channels.newOutputStream(Files.newByteChannel(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
        try (ZipOutputStream zip = new ZipOutputStream(out)) {
            SupportBundle bundle = new SupportBundle(zip, itemLimit);
            try {
                bundle.collect(sources, now);
            } finally {
                // Do not interrupt the threads. A slow command ends at its own time limit.
                bundle.readers.shutdown();
                bundle.commands.shutdown();
            }
            return new Summary(file.toString(), List.copyOf(bundle.entries), List.copyOf(bundle.missing));
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }

    private void collect(BundleSources sources, Instant now) throws IOException {
        if (sources.settings().isPresent()) {
            Settings settings = sources.settings().get();
            learnSecrets(settings);
            add("settings.json", pretty(SettingsReport.of(settings)));
        }
        sources.missing().forEach(item -> miss(item.item(), item.reason()));
        add("versions.txt", versions(now));
        agentLog(sources);
        if (sources.run().isPresent()) {
            daemonLogs(sources.run().get());
        }
        if (sources.agent().isPresent()) {
            ask(sources.agent().get());
        }
        add(
                "not-collected.txt",
                missing.isEmpty()
                        ? "Everything was collected.\n"
                        : missing.stream()
                                .map(item -> item.item() + ": " + item.reason() + "\n")
                                .collect(Collectors.joining()));
    }

    private void learnSecrets(Settings settings) throws IOException {
        List<String> secrets = new ArrayList<>(SettingsReport.secrets(settings));
        for (Path file : SettingsReport.secretFiles(settings)) {
            read("the values to remove from logs in " + file, () -> SettingsReport.secretsIn(file))
                    .ifPresent(secrets::addAll);
        }
        redaction = new Redaction(secrets);
    }

    private static String versions(Instant now) {
        String version = SupportBundle.class.getPackage().getImplementationVersion();
        return "collected: " + now
                + "\nsfo: " + Objects.requireNonNullElse(version, "unpackaged")
                + "\njava: " + Runtime.version() + " " + System.getProperty("java.vendor")
                + "\nkernel: " + System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                + System.getProperty("os.arch") + "\n";
    }

    private void agentLog(BundleSources sources) throws IOException {
        if (sources.agentLog().isPresent()) {
            addLog("logs/agent.log", () -> Logs.tail(sources.agentLog().get()));
        } else if (sources.journal().isPresent()) {
            addLog("logs/agent.log", () -> Logs.journal(sources.journal().get(), itemLimit));
        } else {
            miss("logs/agent.log", "this host has no systemd journal; attach the agent's standard error yourself");
        }
    }

    private void daemonLogs(Path run) throws IOException {
        for (Path log : read("the logs in " + run, () -> Logs.find(run)).orElse(List.of())) {
            String name = run.relativize(log).toString().replace("mirror/mirror/", "mirrors/");
            addLog("logs/" + name, () -> Logs.tail(log));
        }
    }

    private void addLog(String name, Callable<String> source) throws IOException {
        Optional<String> text = read(name, source);
        if (text.isPresent()) {
            add(name, redaction.text(text.get()));
        }
    }

    private void ask(Function<List<String>, RemoteCommand.Output> agent) throws IOException {
        Function<String, Future<RemoteCommand.Output>> start =
                line -> commands.submit(() -> agent.apply(List.of(line.split(" "))));
        Future<RemoteCommand.Output> status = start.apply("status --json");
        Map<String, Future<RemoteCommand.Output>> running = new LinkedHashMap<>();
        COMMANDS.forEach(command -> running.put(command.getKey(), start.apply(command.getValue())));
        Optional<JsonNode> groups = addOutput(STATUS, status).map(json -> json.path("groups"));
        if (groups.isEmpty()) {
            miss("checks", "the groups are unknown without " + STATUS);
        } else {
            for (JsonNode group : groups.get()) {
                String name = group.path("definition").path("name").asText();
                running.put("checks/" + name + ".json", start.apply("check " + name + " --json"));
            }
        }
        for (Map.Entry<String, Future<RemoteCommand.Output>> command : running.entrySet()) {
            addOutput(command.getKey(), command.getValue());
        }
    }

    /** @return the document, if the output was JSON and has been added */
    private Optional<JsonNode> addOutput(String name, Future<RemoteCommand.Output> command) throws IOException {
        Optional<RemoteCommand.Output> result = await(name, command);
        if (result.isEmpty()) {
            return Optional.empty();
        }
        RemoteCommand.Output output = result.get();
        String text = output.out();
        if (text.length() > MAX_OUTPUT) {
            miss(name, "the output is larger than " + (MAX_OUTPUT >> 20) + " MiB");
        } else if (name.endsWith(".json") && !text.isBlank()) {
            JsonNode json = Json.MAPPER.readTree(text);
            // Keep a failed command's output if it has results. A check exits with an error when it finds a problem,
            // and that output is the most useful.
            if (output.exit() == 0
                    || json.hasNonNull("body")
                    || !json.path("reasons").isEmpty()) {
                add(name, pretty(redaction.json(json)));
                return Optional.of(json);
            }
            miss(name, json.path("text").asText());
        } else if (output.exit() == 0) {
            add(name, redaction.text(text));
        } else {
            miss(name, output.err());
        }
        return Optional.empty();
    }

    private <T> Optional<T> read(String item, Callable<T> source) throws IOException {
        return await(item, readers.submit(source));
    }

    private <T> Optional<T> await(String item, Future<T> result) throws IOException {
        try {
            return Optional.of(result.get(total.atMost(itemLimit).left().toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException e) {
            result.cancel(false);
            miss(item, "timed out; a volume, a disk or a command may be hanging");
        } catch (ExecutionException e) {
            miss(item, String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while collecting " + item);
        }
        return Optional.empty();
    }

    private void miss(String item, String reason) {
        missing.add(new Missing(item, redaction.text(reason).strip().replace('\n', ' ')));
    }

    private void add(String name, String text) throws IOException {
        zip.putNextEntry(new ZipEntry(name));
        zip.write(text.getBytes(StandardCharsets.UTF_8));
        zip.closeEntry();
        entries.add(name);
    }

    private static String pretty(JsonNode json) throws JsonProcessingException {
        return Json.MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(json) + "\n";
    }
}
