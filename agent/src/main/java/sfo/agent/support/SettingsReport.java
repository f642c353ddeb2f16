package sfo.agent.support;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.protocol.json.Json;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.SavedText;

/**
 * Lists the settings for a support bundle, under the keys of the settings file. Settings are listed explicitly, so a
 * new setting is omitted until a developer confirms that it is not secret. The file itself is never copied, because its
 * comments may contain secrets.
 */
final class SettingsReport {
    /**
     * The fence options that are safe to show. Others may be credentials that the loader does not recognise, such as an
     * SNMP community.
     */
    private static final Set<String> PUBLIC_FENCE_OPTIONS = Set.of(
            "ip",
            "ipaddr",
            "ipport",
            "plug",
            "port",
            "lanplus",
            "method",
            "delay",
            "ssl",
            "ssl_insecure",
            "power_timeout",
            "power_wait",
            "login_timeout");

    private static final int MAX_SECRET_FILE = 64 << 10;

    private SettingsReport() {}

    static JsonNode of(Settings settings) {
        ObjectNode report = Json.MAPPER.createObjectNode();
        report.put("appliance", settings.appliance())
                .put("data", settings.data().toString())
                .put("run", settings.run().toString())
                .put("socket", settings.socket().toString())
                .put("endpoint.host", settings.endpoint().host())
                .put("endpoint.port", settings.endpoint().port())
                .put("endpoint.hello-port", settings.endpoint().helloPort())
                .put("tls.key", settings.tls().key().toString())
                .put("tls.certificate", settings.tls().certificate().toString())
                .put("tls.authority", settings.tls().authority().toString())
                .put("witness", settings.witness())
                .put("mirror-address", settings.mirrorAddress())
                .put("resync-limit", settings.resyncLimit())
                .put("default-engine", settings.defaultEngine().word())
                .put("encrypt-drbd", settings.encryptDrbd())
                .put("kernel-nbd", settings.kernelNbd())
                .put("snapshot-every", settings.snapshotEvery().toString())
                .put("backups.every", settings.backups().every().toString())
                .put("backups.keep", settings.backups().keep())
                .put("backups.verify-every", settings.backups().verifyEvery().toString())
                .put("join.port", settings.joining().port());
        settings.joining().peersFile().ifPresent(file -> report.put("join.peers-file", file.toString()));
        settings.joining().authorityKey().ifPresent(file -> report.put("join.authority-key", file.toString()));
        settings.adapters().embedded().ifPresent(directory -> report.put("adapters.embedded", directory.toString()));
        settings.witnesses().forEach(report.putArray("witnesses")::add);
        ArrayNode peers = report.putArray("peers");
        settings.peers().forEach(peer -> peer(peers.addObject(), peer));
        settings.monitoring().http().ifPresent(http -> http(report, http));
        alerts(report, settings.monitoring());
        return report;
    }

    private static void peer(ObjectNode report, Settings.Peer peer) {
        report.put("appliance", peer.appliance())
                .put("host", peer.host())
                .put("port", peer.port())
                .put("hello-port", peer.helloPort())
                .put("mirror-address", peer.mirrorAddress())
                .put("witness", peer.witness());
        peer.fence().ifPresent(fence -> {
            report.put("fence.agent", fence.agent())
                    .put("fence.limit", fence.limit().toString());
            fence.secrets().ifPresent(file -> report.put("fence.secrets", file.toString()));
            new TreeMap<>(fence.options())
                    .forEach((name, value) -> report.put(
                            "fence.options." + name, PUBLIC_FENCE_OPTIONS.contains(name) ? value : Redaction.REMOVED));
        });
    }

    private static void http(ObjectNode report, Monitoring.Http http) {
        report.put(
                "http.listen",
                Endpoints.of(http.listen().getHostString(), http.listen().getPort()));
        http.names().forEach(report.putArray("http.names")::add);
        http.tokenFile().ifPresent(file -> report.put("http.token-file", file.toString()));
        http.tls()
                .ifPresent(
                        tls -> report.put("http.certificate", tls.certificate().toString())
                                .put("http.key", tls.key().toString()));
    }

    private static void alerts(ObjectNode report, Monitoring monitoring) {
        report.put("alerts.volume-full-percent", monitoring.volumeFullPercent());
        ArrayNode webhooks = report.putArray("alerts.webhooks");
        monitoring.webhooks().forEach(url -> webhooks.add(Redaction.REMOVED));
        ArrayNode command = report.putArray("alerts.command");
        monitoring.command().forEach(word -> command.add(command.isEmpty() ? word : Redaction.REMOVED));
        monitoring.mail().ifPresent(mail -> {
            report.put("alerts.mail.server", mail.server())
                    .put("alerts.mail.port", mail.port())
                    .put("alerts.mail.security", mail.security().name())
                    .put("alerts.mail.recipients", mail.to().size());
            mail.login()
                    .ifPresent(login -> report.put(
                            "alerts.mail.password-file", login.passwordFile().toString()));
        });
    }

    /** The values in the settings that must not appear in a log. */
    static List<String> secrets(Settings settings) {
        List<String> secrets = new ArrayList<>();
        for (URI url : settings.monitoring().webhooks()) {
            // Also redact the URL's parts, because a receiver's error message may quote only one of them.
            Stream.of(url.toString(), url.getRawUserInfo(), url.getRawPath(), url.getRawQuery())
                    .filter(Objects::nonNull)
                    .forEach(secrets::add);
        }
        settings.monitoring().command().stream().skip(1).forEach(word -> secrets.addAll(withValue(word)));
        settings.peers().stream()
                .flatMap(peer -> peer.fence().stream())
                .flatMap(fence -> fence.options().entrySet().stream())
                .filter(option -> !PUBLIC_FENCE_OPTIONS.contains(option.getKey()))
                .forEach(option -> secrets.add(option.getValue()));
        return secrets;
    }

    /** The files of passwords and tokens that the settings name. */
    static List<Path> secretFiles(Settings settings) {
        Monitoring monitoring = settings.monitoring();
        List<Path> files = new ArrayList<>();
        settings.peers()
                .forEach(peer -> peer.fence().flatMap(Settings.Fence::secrets).ifPresent(files::add));
        monitoring.http().flatMap(Monitoring.Http::tokenFile).ifPresent(files::add);
        monitoring.mail().flatMap(Monitoring.Mail::login).ifPresent(login -> files.add(login.passwordFile()));
        return files;
    }

    /** Reads the secrets to redact from a file, even if the file's permissions are unsafe. */
    static List<String> secretsIn(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return SavedText.of(in.readNBytes(MAX_SECRET_FILE))
                    .lines()
                    .flatMap(line -> withValue(line).stream())
                    .toList();
        }
    }

    /** The text, and its value if it has the form {@code name=value}. */
    private static List<String> withValue(String text) {
        return List.of(text, text.substring(text.indexOf('=') + 1));
    }
}
