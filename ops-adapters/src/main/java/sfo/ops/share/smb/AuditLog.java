package sfo.ops.share.smb;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

    private static final Pattern AROUND_ADDRESS = Pattern.compile("^ipv[46]:|:\\d+$");

    /** How many bytes are read at a time. An entry is much shorter. */
    private static final int BLOCK = 256 << 10;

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
        List<AuditEvent> changes = new ArrayList<>();
        List<AuditEvent> logons = new ArrayList<>();
        for (String suffix : List.of("", ".old")) {
            readBackwards(
                    CHANGES + suffix, AuditLog::beginsChange, entry -> change(entry, query), query, changes, call);
            readBackwards(LOGONS + suffix, _ -> true, AuditLog::logon, query, logons, call);
        }
        List<AuditEvent> all = Stream.concat(changes.reversed().stream(), logons.reversed().stream())
                .sorted(Comparator.comparing(AuditEvent::time))
                .toList();
        return all.subList(Math.max(0, all.size() - query.limit()), all.size());
    }

    /**
     * Appends the selected events to {@code found}, newest first, until it has at least as many as the query asks for.
     *
     * @param begins whether a line is the first of an entry
     */
    private void readBackwards(
            String name,
            Predicate<String> begins,
            Function<String, Optional<AuditEvent>> parser,
            AuditEvent.Query query,
            List<AuditEvent> found,
            Call call)
            throws HostException {
        if (found.size() >= query.limit()) {
            return;
        }
        Path file = Path.of(state + DIRECTORY + name);
        try (SeekableByteChannel log = Files.newByteChannel(file)) {
            String rest = "";
            for (long end = log.size(); end > 0 && found.size() < query.limit(); ) {
                call.check("reading " + file);
                long start = Math.max(0, end - BLOCK);
                byte[] block = Channels.newInputStream(log.position(start)).readNBytes((int) (end - start));
                // The first line may begin in the block before.
                int skipped = start > 0 ? new String(block, StandardCharsets.ISO_8859_1).indexOf('\n') + 1 : 0;
                skipped = skipped < block.length ? skipped : 0;
                String text = new String(block, skipped, block.length - skipped, StandardCharsets.UTF_8);
                for (String line : List.of(text.split("\n", -1)).reversed()) {
                    if (begins.test(line) && !line.isEmpty()) {
                        try {
                            parser.apply(line + rest).filter(query::selects).ifPresent(found::add);
                        } catch (DateTimeParseException | UncheckedIOException cutShort) {
                            LOG.warn("Skipping an entry of {} that a power cut or a full volume has cut short", file);
                        }
                        rest = "";
                    } else if (!line.isEmpty()) {
                        rest = "\n" + line + rest;
                    }
                }
                end = start + skipped;
            }
        } catch (NoSuchFileException nothingLogged) {
            // Samba creates the file.
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e, e);
        }
    }

    private static boolean beginsChange(String line) {
        return line.startsWith(" " + FIELD, line.indexOf('/') - 1);
    }

    /** Parses {@code TIME HOST smbd[PID]: //USER//ADDRESS//|OPERATION|ok|PATHS}; empty unless the query may select it. */
    private Optional<AuditEvent> change(String entry, AuditEvent.Query query) {
        int user = entry.indexOf(FIELD) + FIELD.length();
        int address = entry.indexOf(FIELD, user) + FIELD.length();
        int operation = entry.indexOf(FIELD, address) + FIELD.length();
        String[] call = entry.substring(operation).split("\\|", 4);
        if (address < user || operation < address || call.length < 4 || call[3].contains(TEMPORARY)) {
            return Optional.empty();
        }
        Action action = switch (call[1]) {
            case "unlinkat" -> Action.DELETE;
            case "renameat" -> Action.RENAME;
            default -> Action.RIGHTS;
        };
        // Samba wraps long entries, indents further lines, and has a place for the new rights.
        String paths = call[3].replace(" +>\n  ", "").replace("\n  ", "\n");
        paths = action == Action.RIGHTS ? paths.replaceFirst(" \\[]$", "") : paths;
        int second = action == Action.RENAME ? paths.indexOf("|/") : -1;
        AuditEvent undated = new AuditEvent(
                Instant.MIN,
                entry.substring(user, address - FIELD.length()),
                entry.substring(address, operation - FIELD.length()),
                action,
                ShareDirectories.onVolume(second < 0 ? paths : paths.substring(0, second), mounts),
                second < 0 ? "" : ShareDirectories.onVolume(paths.substring(second + 1), mounts));
        // Parsing the time takes longer than all the rest.
        return Optional.of(undated)
                .filter(query::selects)
                .map(event ->
                        event.at(OffsetDateTime.parse(entry.split(" ", 2)[0]).toInstant()));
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
                AROUND_ADDRESS.matcher(logon.path("remoteAddress").asText()).replaceAll(""),
                Action.FAILED_LOGON,
                "",
                logon.path("status").asText()));
    }
}
