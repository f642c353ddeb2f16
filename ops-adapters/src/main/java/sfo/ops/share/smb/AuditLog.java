package sfo.ops.share.smb;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.AuditEvent.Action;
import sfo.protocol.json.Json;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/**
 * The files in which Samba records failed logons, and the changes in shares with {@link OfficeShares#AUDIT}. They are in the
 * group's state directory. Samba appends to them without waiting for the disk, and renames a full one to {@code .old};
 * {@code volume-probe.c} flushes them. Sources: vfs_full_audit(8), and "log level" in smb.conf(5).
 *
 * @param mounts the mount points, by volume name
 */
public record AuditLog(Path state, Map<String, String> mounts) {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final String DIRECTORY = "/audit";
    private static final String CHANGES = "/changes";
    private static final String LOGONS = "/logons";

    /** Leads to the directory from the server's private {@code /run}. Samba cannot take a log's path that has a space. */
    private static final String LINK = "/run/sfo-audit";

    /** Separates the fields before a change's paths. A name can contain a line break or a bar, but no path contains this. */
    private static final String FIELD = "//";

    private static final Pattern NEXT_CHANGE = Pattern.compile("\n(?=[^\n/]* " + FIELD + ")");
    /** Samba 4.21 and later create a directory under such a name, and then rename it. */
    private static final String TEMPORARY = "/.::TMPNAME:";

    private static final DateTimeFormatter LOGON_TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSZ");

    /** The settings for [global]. */
    static Map<String, String> settings() {
        return new TreeMap<>(Map.of(
                "log level", "0 auth_json_audit:2@" + LINK + LOGONS + " full_audit:1@" + LINK + CHANGES,
                "debug syslog format", "yes",
                "max log size", "32768"));
    }

    /** The command that creates the link in the server's view. It then runs the command that the caller appends, if any. */
    static List<String> link(String state) {
        return List.of("/bin/sh", "-c", "ln -sfn \"$0\" " + LINK + " && exec \"$@\"", state + DIRECTORY);
    }

    /** Only logs a failure, because a full volume must still be served. */
    static void createDirectory(String state) {
        try {
            RunFiles.folder(Path.of(state + DIRECTORY), "rwx------");
        } catch (HostException e) {
            LOG.warn("Nothing is audited until the SMB shares change or restart: {}", e.getMessage());
        }
    }

    /** The share with the module in front of all others, so that a move to the recycle bin counts as a deletion. */
    static Share asServed(Share share, boolean audited) {
        if (!audited) {
            return share;
        }
        Map<String, String> options = new TreeMap<>(share.options());
        options.merge(SmbModules.MODULES, "full_audit", (others, module) -> module + " " + others);
        // %u would be the forced user. %U is what the client calls itself, which a guest chooses freely.
        String user = options.containsKey("force user") && !share.guest() ? "%U" : "%u";
        options.put("full_audit:prefix", FIELD + user + FIELD + "%I" + FIELD);
        options.put("full_audit:success", "unlinkat renameat fset_nt_acl");
        options.put("full_audit:failure", "none");
        options.put("full_audit:syslog", "no");
        return share.withOptions(options);
    }

    /** The newest events that the query selects, oldest first. */
    public List<AuditEvent> read(AuditEvent.Query query, Call call) throws HostException {
        Comparator<AuditEvent> byTime = Comparator.comparing(AuditEvent::time);
        PriorityQueue<AuditEvent> newest = new PriorityQueue<>(byTime);
        for (String suffix : List.of(".old", "")) {
            read(CHANGES + suffix, NEXT_CHANGE, this::change, query, newest, call);
            read(LOGONS + suffix, Pattern.compile("\n"), AuditLog::logon, query, newest, call);
        }
        return newest.stream().sorted(byTime).toList();
    }

    private void read(
            String name,
            Pattern delimiter,
            Function<String, Optional<AuditEvent>> parser,
            AuditEvent.Query query,
            PriorityQueue<AuditEvent> newest,
            Call call)
            throws HostException {
        Path file = Path.of(state + DIRECTORY + name);
        try (Scanner entries = new Scanner(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
            for (entries.useDelimiter(delimiter); entries.hasNext(); ) {
                call.check("reading " + file);
                try {
                    parser.apply(entries.next()).filter(query::selects).ifPresent(newest::add);
                } catch (DateTimeParseException | UncheckedIOException cutShort) {
                    LOG.warn("Skipping an entry of {} that a power cut or a full volume has cut short", file);
                }
                if (newest.size() > query.limit()) {
                    newest.remove();
                }
            }
            if (entries.ioException() != null) {
                throw entries.ioException();
            }
        } catch (NoSuchFileException nothingLogged) {
            // Samba creates the file.
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e, e);
        }
    }

    /** Parses {@code TIME HOST smbd[PID]: //USER//ADDRESS//|OPERATION|ok|PATHS}. */
    private Optional<AuditEvent> change(String entry) {
        String[] fields = entry.split(FIELD, 4);
        String[] call = fields[fields.length - 1].split("\\|", 4);
        if (fields.length < 4 || call.length < 4 || call[3].contains(TEMPORARY)) {
            return Optional.empty();
        }
        Action action = switch (call[1]) {
            case "unlinkat" -> Action.DELETE;
            case "renameat" -> Action.RENAME;
            default -> Action.RIGHTS;
        };
        // Samba wraps long entries, indents further lines, and has a place for the new rights.
        String paths = call[3].replace(" +>\n  ", "").replace("\n  ", "\n");
        paths = paths.endsWith("\n") ? paths.substring(0, paths.length() - 1) : paths;
        paths = action == Action.RIGHTS ? paths.replaceFirst(" \\[]$", "") : paths;
        int second = action == Action.RENAME ? paths.indexOf("|/") : -1;
        return Optional.of(new AuditEvent(
                OffsetDateTime.parse(entry.split(" ", 2)[0]).toInstant(),
                fields[1],
                fields[2],
                action,
                ShareDirectories.onVolume(second < 0 ? paths : paths.substring(0, second), mounts),
                second < 0 ? "" : ShareDirectories.onVolume(paths.substring(second + 1), mounts)));
    }

    private static Optional<AuditEvent> logon(String entry) {
        JsonNode whole = Json.read(entry, JsonNode.class);
        JsonNode logon = whole.path("Authentication");
        // In a domain, winbindd reports the same logon.
        if (!logon.path("serviceDescription").asText().startsWith("SMB")) {
            return Optional.empty();
        }
        return Optional.of(new AuditEvent(
                OffsetDateTime.parse(whole.path("timestamp").asText(), LOGON_TIME)
                        .toInstant(),
                logon.path("clientAccount").asText(""),
                logon.path("remoteAddress").asText().replaceAll("^ipv[46]:|:\\d+$", ""),
                Action.FAILED_LOGON,
                "",
                logon.path("status").asText()));
    }
}
